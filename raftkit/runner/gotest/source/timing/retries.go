// A clerk that retries for ever waits for nothing, so its stack does not show what is wrong. This file follows the
// clerk's loop that has run longest, and the answers to its RPCs.

package raftkit_timing

import (
	"fmt"
	"reflect"
	"runtime"
	"testing"
	"time"
)

// A loop without a turn for so long has ended, or waits: labrpc fails a call after 7 s at most.
const longestTry = 10 * time.Second

type retryLoop struct {
	place       string
	goroutine   uint64
	turns       int
	began, last time.Duration
	answers     [4]struct { // no map: making one would take one of the run's random numbers
		method, err string
		count       int
	}
}

var longest retryLoop

func init() {
	onClerkTurn = followLoop
	testing.RaftkitOnTimeout = func() { noteRetries(); noteCalls() }
}

func followLoop(place string, turns int, began time.Duration) {
	id := runtime.RaftkitGoid()
	isSame := id == longest.goroutine && place == longest.place
	if !isSame && longest.turns > 0 && began >= longest.began && now()-longest.last < longestTry {
		return
	}
	if !isSame || turns == 1 {
		longest = retryLoop{place: place, goroutine: id, began: began}
	}
	longest.turns, longest.last = turns, now()
}

// Answered is called at the end of each RPC. The replies of all of the course's services have a field Err.
func Answered(method string, reply interface{}) {
	defer runtime.RaftkitHide()()
	countRPC()
	work.rpcs++
	noteWork()
	if runtime.RaftkitGoid() != longest.goroutine {
		return
	}
	err := ""
	if fields := reflect.Indirect(reflect.ValueOf(reply)); fields.Kind() == reflect.Struct {
		if field := fields.FieldByName("Err"); field.Kind() == reflect.String {
			err = field.String()
		}
	}
	for i := range longest.answers {
		if each := &longest.answers[i]; each.count == 0 || each.method == method && each.err == err {
			each.method, each.err, each.count = method, err, each.count+1
			return
		}
	}
}

func noteRetries() {
	defer runtime.RaftkitHide()()
	if now()-longest.last >= longestTry || longest.last-longest.began < longestTry {
		return
	}
	text := fmt.Sprintf("%s has made %d turns in %.0f s", longest.place, longest.turns, (now() - longest.began).Seconds())
	separator := "; among its calls:" // another loop may have been followed at first
	for _, each := range longest.answers {
		if each.count > 0 {
			text += fmt.Sprintf("%s %d × %.60s (Err %.40q)", separator, each.count, each.method, each.err)
			separator = ","
		}
	}
	testing.RaftkitNote("retrying", text)
}
