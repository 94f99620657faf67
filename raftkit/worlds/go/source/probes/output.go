package raftkit

import (
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"unicode"
)

// What the lab prints is shown from the first stop on. The lines before it may be many thousands.
var isListening, showsOutput bool

// listenToOutput waits for a goroutine other than the main one, which sets RaftkitPrint while the program starts.
func listenToOutput() {
	if isListening || runtime.RaftkitGoid() == 1 {
		return
	}
	isListening = true
	print := syscall.RaftkitPrint
	syscall.RaftkitPrint = func(text []byte) {
		notePrinted(text)
		if showsOutput && !until.isSet && !strings.HasPrefix(string(text), "\x16=== ") { // a marker for test2json
			say(strings.Map(printable, string(text)))
		}
		print(text)
	}
}

func printable(r rune) rune {
	if r == '\n' || r == '\t' || unicode.IsPrint(r) {
		return r
	}
	return -1
}

// say writes to the terminal.
func say(text string) {
	if text != "" {
		runtime.RaftkitWrite(2, []byte(text))
	}
}

// seconds writes a time as the reports do: 2.314s, or 2.370926s.
func seconds(ns int64) string {
	micros := strconv.FormatInt(1e6+ns%1e9/1e3, 10)[1:]
	return strconv.FormatInt(ns/1e9, 10) + "." + micros[:3] + strings.TrimRight(micros[3:], "0") + "s"
}
