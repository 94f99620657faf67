// Package porcupine searches for an order of appends that explains a value. Like the real one, it has a time limit.
package porcupine

import (
	"strings"
	"sync/atomic"
	"time"
)

const Ok, Illegal, Unknown = "ok", "illegal", "unknown"

func explains(tokens []string, value string, kill *int32) bool {
	if atomic.LoadInt32(kill) != 0 {
		return false
	}
	for i, token := range tokens {
		rest := append(tokens[:i:i], tokens[i+1:]...)
		if strings.HasPrefix(value, token) && explains(rest, value[len(token):], kill) {
			return true
		}
	}
	return len(tokens) == 0 && value == ""
}

func Check(tokens []string, value string, limit time.Duration) (result string) {
	var kill int32
	found := make(chan bool, 1)
	go func() { found <- explains(tokens, value, &kill) }()
	select {
	case ok := <-found:
		result = map[bool]string{true: Ok, false: Illegal}[ok]
	case <-time.After(limit):
		atomic.StoreInt32(&kill, 1)
		result = Unknown
	}
	return
}
