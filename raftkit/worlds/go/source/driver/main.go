// Package driver runs the world of a Go lab: all servers of a cluster in one process, driven in lockstep over a pipe.
//
// Time is the runtime's own fake time. The driver is the main goroutine: it takes a frame, sets the clock, hands out
// the messages, and sleeps until the moment that it was given, or until a server has something to say. It never runs
// while a server's goroutine can: one processor, no preemption, and a sleep of one nanosecond, which ends when every
// other goroutine waits. By the real clock (clock_real.go) it does the same, and goroutines run beside it.
package driver

import (
	"runtime"
	"sync"
	"syscall"
	"time"
)

// The frames that a long silence is cut into, so that the judge sees the world move.
const beat = time.Second

// As MOST_WAITING_LINES in raftkit/worlds/messages.py.
const mostWaitingLines = 10_000

type world struct {
	spoke   chan struct{}
	from    int64
	until   int64
	mu      sync.Mutex // of all that follows
	outputs packer     // what has been said since the last stop
	count   int
	waiting int    // the lines of logs among them that stop nothing
	lineAt  int64  // when the last of those was printed
	printed list   // all lines of logs among them
	found   list   // outputs that wait for another, so that they stop nothing
	frame   packer // what was sent at the last stop; these two keep their memory
	servers map[int]*server
	calls   map[int64]chan []byte
	call    int64
	asked   map[uint64]question

	dispatch dispatch
}

// Run is the program's main function.
func Run() {
	runtime.RaftkitHide()
	w := &world{
		spoke:   make(chan struct{}, 1),
		servers: map[int]*server{},
		calls:   map[int64]chan []byte{},
		asked:   map[uint64]question{},
	}
	syscall.RaftkitPrint, syscall.RaftkitRecord = w.print, w.record
	runtime.RaftkitOnExit(w.exits)
	w.watchHabits()
	runtime.RaftkitOnRace = w.raced
	takeTime()
	for {
		frame := receive()
		if frame == nil {
			leave()
		}
		switch frame["type"] {
		case "Look":
			sendMessage("Seen", field{"threads", w.look()})
		case "Bury":
			setNow(frame["now_ns"].(int64))
			sendMessage("Buried", field{"remains", w.bury(frame["holdings"].(bool))})
		default:
			w.run(frame["from_ns"].(int64), frame["until_ns"].(int64), frame["inbox"].([]interface{}))
		}
	}
}

// run lets the servers run up to a moment, or to their first output.
func (w *world) run(from int64, until int64, inbox []interface{}) {
	w.from, w.until = from, until
	setNow(from)
	for _, each := range inbox {
		w.take(each.(map[string]interface{}))
	}
	settle()
	for !w.hasSpoken() && now() < until {
		w.wait(untilMoment(min(until, now()+int64(beat))))
		settle()
		if !w.hasSpoken() && now() < until {
			sendMessage("Beat")
		}
	}
	if logsAreFree() {
		finishLines()
	}
	collect()
	send(w.stopped())
}

func sendMessage(kind string, fields ...field) {
	p := packer{}
	p.message(kind, fields...)
	send(p)
}

func (w *world) locked(f func()) {
	defer runtime.RaftkitHide()()
	w.mu.Lock()
	defer w.mu.Unlock()
	f()
}

func (w *world) hasSpoken() (has bool) {
	w.locked(func() { has = w.count > w.waiting })
	return has
}

// wait sleeps, or is woken by an output.
func (w *world) wait(most time.Duration) {
	select {
	case <-w.spoke:
	default:
	}
	if w.hasSpoken() {
		return
	}
	alarm := time.AfterFunc(most, w.wake)
	<-w.spoke
	alarm.Stop()
}

func (w *world) wake() {
	select {
	case w.spoke <- struct{}{}:
	default:
	}
}

func (w *world) emit(kind string, fields ...field) { w.locked(func() { w.say(kind, fields...) }) }

// say is for whoever holds the lock.
func (w *world) say(kind string, fields ...field) {
	w.outputs, w.count, w.found = append(w.outputs, w.found.values...), w.count+w.found.count, list{}
	w.sayRecords()
	w.addOutput(kind, fields...)
	w.wake()
}

func (w *world) addOutput(kind string, fields ...field) {
	begin := len(w.outputs)
	w.outputs.message(kind, fields...)
	if kind == "LogLine" {
		w.printed = list{w.printed.count + 1, append(w.printed.values, w.outputs[begin:]...)}
	}
	w.count++
}

// logLater lets a line wait for the next stop. To wake the driver would change the order of the other goroutines.
func (w *world) logLater(fields ...field) {
	w.locked(func() {
		w.lineAt = max(w.lineAt, w.from, min(now(), w.until)) // settle may take the clock back by a nanosecond
		w.addOutput("LogLine", append(fields, field{"at_ns", w.lineAt})...)
		if w.waiting < mostWaitingLines {
			w.waiting++
		} else {
			w.wake()
		}
	})
}

func (w *world) stopped() []byte {
	w.mu.Lock()
	defer w.mu.Unlock()
	at := min(now(), w.until)
	next := max(nextMoment(), at)
	w.sayRecords()
	recorder.Stop()
	w.frame = w.frame[:0]
	w.frame.message("Stopped", field{"now_ns", at}, field{"next_ns", next}, field{"outputs", list{w.count, w.outputs}})
	w.outputs, w.count, w.printed = w.outputs[:0], 0, list{0, w.printed.values[:0]}
	w.waiting, w.lineAt = 0, 0
	return w.frame
}
