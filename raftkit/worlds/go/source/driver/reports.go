package driver

import (
	"fmt"
	"os"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"syscall"
	"unsafe"
)

const (
	longestText = 8000
	longestLine = 16000 // LONGEST_LINE of raftkit/model/log_topics.py
)

func clip(text string) string {
	text = printable(text)
	if len(text) > longestText {
		return strings.ToValidUTF8(text[:longestText], "") + " …"
	}
	return text
}

func speaker() *server { return labelled(runtime.RaftkitLabel()) }

// labelled returns the server of a label. The runtime has one of its own for goroutines that a lab's init starts.
func labelled(label unsafe.Pointer) *server {
	if label == nil || *(*int64)(label) < 0 {
		return nil
	}
	return (*server)(label)
}

// printed is what servers have printed: of each the line that is not complete, and the last that was, of all.
var printed struct {
	sync.Mutex
	begun      map[*server]string
	last       string
	unfinished []*server // the order of a map would depend on addresses
}

// print makes what a server prints a line of its log.
func (w *world) print(data []byte) {
	defer runtime.RaftkitHide()()
	s := speaker()
	if s == nil || s.cut.Load() || syscall.RaftkitRepeatsRecord() {
		return
	}
	printed.Lock()
	defer printed.Unlock()
	parts := strings.Split(printed.begun[s]+string(data), "\n")
	for _, line := range parts[:len(parts)-1] {
		s.log(line)
	}
	printed.begun[s] = parts[len(parts)-1]
	if len(printed.begun[s]) > longestLine {
		s.log(printed.begun[s])
		printed.begun[s] = ""
	}
	if printed.begun[s] != "" && logsAreFree() && !slices.Contains(printed.unfinished, s) {
		printed.unfinished = append(printed.unfinished, s)
	}
}

// record takes a record of log/slog.
func (w *world) record(line []byte) {
	defer runtime.RaftkitHide()()
	if s := speaker(); s != nil && !s.cut.Load() {
		s.log(strings.TrimSuffix(string(line), "\n"))
	}
}

// finishLines ends the lines that lack their newline, when the world stops. Their servers may never print again.
func finishLines() {
	for _, s := range printed.unfinished {
		if printed.begun[s] != "" {
			s.log(printed.begun[s])
			printed.begun[s] = ""
		}
	}
	printed.unfinished = nil
}

func (s *server) log(line string) {
	if len(line) > longestLine {
		line = line[:longestLine] + " …"
	}
	printed.last = printable(line)
	fields := append(s.from(), field{"topic", "PRNT"}, field{"text", printed.last})
	if !logsAreFree() {
		s.emit("LogLine", fields...)
	} else if !s.cut.Load() {
		s.world.logLater(fields...)
	}
}

// exits is called by os.Exit, in the goroutine that calls it: the last that is heard of this world.
func (w *world) exits() {
	defer runtime.RaftkitHide()()
	s := speaker()
	runtime.RaftkitSetLabel(nil) // from here on nothing takes time
	if s == nil {
		w.locked(func() {
			for number := 0; s == nil && number < 100; number++ {
				s = w.servers[number]
			}
		})
	}
	if s == nil {
		return
	}
	printed.Lock()
	if printed.begun[s] != "" {
		s.log(printed.begun[s])
	}
	last := printed.last
	printed.Unlock()
	s.cut.Store(false)
	summary := s.nameOf(s.number) + " ended the process, by os.Exit or log.Fatal"
	if last != "" {
		summary += ": " + last
	}
	stack := ownFrames(string(debug.Stack()))
	s.raised("crashed", "ProcessExit", summary, place(stack), stack,
		"a server runs until Kill()", "", field{"variant", clip(last)})
	w.lastWord()
}

// dies sends what was printed at the moment of a panic. The other outputs of that moment are lost with the process
// whether or not a server has printed, so that a print changes no verdict.
func (w *world) dies() {
	defer runtime.RaftkitHide()()
	label := runtime.RaftkitLabel()
	runtime.RaftkitSetLabel(nil) // nothing takes time
	defer runtime.RaftkitSetLabel(label)
	if s := labelled(label); s != nil && printed.begun[s] != "" {
		s.log(printed.begun[s])
	}
	at := min(now(), w.until)
	if logsAreFree() {
		at = w.from // without the lines, the judge would not learn that the clock has moved
	}
	if w.printed.count > 0 {
		sendMessage("Stopped", field{"now_ns", at}, field{"next_ns", at}, field{"outputs", w.printed})
	}
}

// isOwn says whether a frame is of the student's module, whose folder the judge has given, and not ours in there.
func isOwn(function string, place string) bool {
	inside, isInside := strings.CutPrefix(place, os.Args[1]+"/")
	return isInside && !strings.Contains("/"+inside, "/raftkit_") && !strings.HasPrefix(function, theLab.PeersPackage+".")
}

// ownFrames leaves out all other frames.
func ownFrames(stack string) string {
	kept := []string{}
	all := strings.Split(stack, "\n")
	for i := 1; i+1 < len(all); i += 2 {
		function, place := all[i], strings.TrimSpace(all[i+1])
		if !isOwn(function, place) {
			continue
		}
		if space := strings.LastIndex(place, " +0x"); space > 0 {
			place = place[:space]
		}
		kept = append(kept, function, "    "+place)
	}
	return strings.Join(kept, "\n")
}

// place returns where a stack's innermost frame stands.
func place(stack string) string {
	lines := strings.Split(stack, "\n")
	if len(lines) < 2 {
		return ""
	}
	return strings.TrimSpace(lines[1])
}

// A goroutine is one of a server's that stands in the student's code.
type goroutine struct {
	question
	server       *server
	state, stack string
}

// goroutines describes those that are wanted. One that answers no question has no time in it.
func (w *world) goroutines(isWanted func(s *server, goid uint64, q question) bool) (found []goroutine) {
	wanted := map[uint64]goroutine{}
	w.locked(func() {
		runtime.RaftkitLabels(func(goid uint64, label unsafe.Pointer) {
			q, isAsked := w.asked[goid]
			if !isAsked {
				q = question{fmt.Sprintf("goroutine %d", goid), -1}
			}
			if s := labelled(label); s != nil && isWanted(s, goid, q) {
				wanted[goid] = goroutine{question: q, server: s}
			}
		})
	})
	if len(wanted) == 0 {
		return nil
	}
	buffer := make([]byte, 1<<22)
	size := runtime.Stack(buffer, true)
	for size == len(buffer) && size < 1<<25 { // else the length of the lab's path would decide how many are found
		buffer = make([]byte, 2*size)
		size = runtime.Stack(buffer, true)
	}
	for _, block := range strings.Split(string(buffer[:size]), "\n\n") {
		var goid uint64
		head, _, _ := strings.Cut(block, "\n")
		if _, err := fmt.Sscanf(head, "goroutine %d [", &goid); err != nil {
			continue
		}
		each, ok := wanted[goid]
		if each.stack = ownFrames(block); ok && each.stack != "" {
			_, state, _ := strings.Cut(head, "[")
			each.state, _, _ = strings.Cut(strings.TrimSuffix(state, "]:"), ",")
			found = append(found, each)
		}
	}
	return found
}

// look describes every goroutine of every live server.
func (w *world) look() (threads []interface{}) {
	for _, each := range w.goroutines(func(s *server, _ uint64, _ question) bool { return !s.cut.Load() }) {
		threads = append(threads, []field{
			{"server", each.server.number}, {"name", each.name}, {"waits_for", each.state}, {"stack", clip(each.stack)},
			{"asked_ns", each.askedAt}, {"has_ended", false},
		})
	}
	return threads
}
