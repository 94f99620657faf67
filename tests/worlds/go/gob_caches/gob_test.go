// test_gob_caches.py builds these tests with and without the caches of gob, and compares what they print.
package raft

import (
	"bytes"
	"encoding/gob"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"math/rand"
	"runtime"
	"strings"
	"testing"
	"time"
)

type Entry struct {
	Term    int
	Command interface{}
	Data    []byte
	Next    *int
	hidden  *int
}

// Commands.
type (
	Op struct {
		Key   string
		Inner interface{}
	}
	Boxed struct{ Cell *Cell } // Go keeps the pointer itself in an interface
	Cell  struct {
		N     int
		Inner interface{}
		Words []string
		Pair  [2]*float64
	}
	Config struct{ Groups map[int][]string }
	// Salted has an encoding method whose result changes while the value does not.
	Salted int
	// Meddler has an encoding method that changes the logs.
	Meddler      struct{ N int }
	Stamped      struct{ At time.Time }
	Unregistered struct{ N int }
)

var (
	salt   byte
	meddle func()
)

func (s Salted) GobEncode() ([]byte, error) {
	if salt%16 == 15 {
		return nil, errors.New("too much salt")
	}
	return []byte{byte(s), salt}, nil
}
func (s *Salted) GobDecode(data []byte) error { *s = Salted(len(data)); return nil }

func (m Meddler) MarshalBinary() ([]byte, error) { meddle(); return []byte{1}, nil }
func (m *Meddler) UnmarshalBinary([]byte) error  { return nil }

// A message, and types into which it can or cannot be decoded.
type (
	Args struct {
		First   interface{} // so that the encoder has described some types before it meets the log
		Entries []Entry
	}
	FewerFields struct{ Entries []struct{ Term int } }
	OnlyFirst   struct{ First interface{} }
	WrongType   struct{ Entries string }
	NoMatch     struct{ Other int }
)

func init() {
	for _, each := range []interface{}{Op{}, Boxed{}, &Cell{}, Config{}, Salted(0), Meddler{}, Stamped{}, []interface{}{}} {
		gob.Register(each)
	}
}

type lab struct {
	*rand.Rand
	logs     [3][]Entry
	pointers []*Entry
	cells    []*Cell
	configs  []Config
}

func (l *lab) plainCommand() interface{} {
	return []interface{}{nil, l.Intn(100_000), fmt.Sprint(l.Intn(1000)), Op{Key: "k"}, 1.5, Salted(1)}[l.Intn(6)]
}

func (l *lab) command() interface{} {
	switch l.Intn(30) {
	case 0, 1, 2:
		return Op{fmt.Sprint(l.Intn(1000)), l.command()}
	case 3, 4:
		return l.newCell()
	case 5:
		return Boxed{l.newCell()}
	case 6:
		l.configs = append(l.configs, Config{map[int][]string{1: {"a"}, 2: {"b"}, 3: nil}})
		return l.configs[len(l.configs)-1]
	case 7:
		return []interface{}{Config{}, Meddler{1}, Stamped{time.Unix(5, 0).UTC()}}[l.Intn(3)]
	case 8:
		return []interface{}{l.command(), l.command()}
	case 9, 10, 11:
		return l.plainCommand()
	}
	return l.Intn(100_000)
}

func (l *lab) newCell() *Cell {
	cell := &Cell{Inner: l.command(), Words: []string{"a", "b"}, Pair: [2]*float64{new(float64), new(float64)}}
	l.cells = append(l.cells, cell)
	return cell
}

func (l *lab) entry() Entry {
	entry := Entry{Term: l.Intn(300), Command: l.command(), hidden: new(int)}
	if l.Intn(8) == 0 {
		entry.Data, entry.Next = []byte{1, 2}, new(int)
	}
	return entry
}

// change changes a log as a Raft would, or something that an entry refers to.
func (l *lab) change() {
	log := &l.logs[l.Intn(len(l.logs))]
	at := l.Intn(len(*log))
	switch entry := &(*log)[at]; l.Intn(20) {
	case 0:
		*log = (*log)[:len(*log)-at/4]
	case 1:
		*log = (*log)[at/4:]
	case 2:
		*log = append([]Entry(nil), l.logs[l.Intn(len(l.logs))]...)
	case 3:
		entry.Command = l.command()
	case 4:
		entry.Term++
	case 5, 6:
		l.changeThroughEntries((*log)[at:])
	case 7, 8, 9:
		l.changeCell(l.cells[len(l.cells)-1-l.Intn(min(len(l.cells), 15))])
	case 10:
		for _, config := range l.configs {
			config.Groups[l.Intn(5)] = []string{fmt.Sprint(at)}
		}
	case 11:
		salt += 3
	case 12:
		l.pointers[l.Intn(len(l.pointers))].Term++
	case 13:
		added := l.entry()
		l.pointers[l.Intn(len(l.pointers))] = &added
	default:
		*log = append(*log, l.entry())
	}
}

func (l *lab) changeThroughEntries(entries []Entry) {
	for _, entry := range entries {
		if entry.Next != nil {
			if l.Intn(2) == 0 {
				entry.Data[1]++
			} else {
				*entry.Next++
			}
			return
		}
	}
}

func (l *lab) changeCell(cell *Cell) {
	switch l.Intn(4) {
	case 0:
		cell.N++
	case 1:
		cell.Inner = l.plainCommand()
	case 2:
		cell.Words[1] = fmt.Sprint(l.Intn(10))
	case 3:
		*cell.Pair[1] += 0.5
	}
}

// A writer that notes the size of each write, and fails when it has no room left.
type writer struct {
	bytes.Buffer
	room  int
	sizes []int
}

func (w *writer) Write(data []byte) (int, error) {
	w.sizes = append(w.sizes, len(data))
	if w.room -= len(data); w.room < 0 {
		return 0, errors.New("the disk is full")
	}
	return w.Buffer.Write(data)
}

func (l *lab) encode() []byte {
	log := l.logs[l.Intn(len(l.logs))]
	sent, pointers := log[l.Intn(2)*l.Intn(len(log)):], l.pointers
	out := &writer{room: 1 << 30}
	switch l.Intn(40) {
	case 0:
		sent = append(sent[:len(sent):len(sent)], Entry{Command: Unregistered{}})
	case 1:
		pointers = append(pointers[:len(pointers):len(pointers)], nil)
	case 2:
		out.room = l.Intn(1000)
	}
	encoder := gob.NewEncoder(out)
	for _, value := range []interface{}{Args{l.plainCommand(), sent}, log, pointers} {
		fmt.Print(encoder.Encode(value), "; ")
	}
	fmt.Printf("%x %x; ", crc32.ChecksumIEEE(out.Bytes()), crc32.ChecksumIEEE([]byte(fmt.Sprint(out.sizes))))
	return out.Bytes()
}

// damage mostly leaves a stream as it is. Its first message, of fewer than 128 bytes, describes Args.
func (l *lab) damage(data []byte) []byte {
	if len(data) < 200 {
		return data
	}
	switch first := 1 + int(data[0]); l.Intn(16) {
	case 0:
		return data[:l.Intn(len(data))]
	case 1:
		data[l.Intn(200)]++
	case 2: // gob does not miss the last end mark of a description
		data[0]--
		return append(data[:first-1], data[first:]...)
	case 3:
		return append(data[:first:first], data...)
	}
	return data
}

func (l *lab) decode(data []byte) {
	defer func() { fmt.Print(recover(), "; ") }()
	decoder := gob.NewDecoder(bytes.NewReader(data))
	firsts := []interface{}{&Args{}, &Args{}, &Args{}, &FewerFields{}, &OnlyFirst{}, &WrongType{}, &NoMatch{}, nil}
	for _, into := range []interface{}{firsts[l.Intn(len(firsts))], &[]Entry{}, &[]*Entry{}} {
		err := decoder.Decode(into)
		shown, _ := json.Marshal(into)
		fmt.Printf("%q %x; ", fmt.Sprint(err), crc32.ChecksumIEEE(shown))
	}
}

// Each turn prints a line. It ends with one of the run's random numbers, which differs if gob has drawn more or fewer.
func TestRandomLogs(t *testing.T) {
	l := &lab{Rand: rand.New(rand.NewSource(rand.Int63()))}
	meddle = func() {
		if l.Intn(10) == 0 {
			l.changeCell(l.cells[l.Intn(len(l.cells))])
			log := l.logs[l.Intn(len(l.logs))]
			log[len(log)-1].Term++
		}
	}
	l.newCell()
	for i := 0; i < 30; i++ {
		added := l.entry()
		l.pointers = append(l.pointers, &added)
		for server := range l.logs {
			l.logs[server] = append(l.logs[server], l.entry())
		}
	}
	for turn := 0; turn < 400; turn++ {
		l.change()
		l.decode(l.damage(l.encode()))
		fmt.Println(rand.Int63())
		if turn%150 == 149 {
			runtime.GC()
		}
	}
}

type (
	Forward  struct{ Term, Vote int }
	Backward struct{ Vote, Term int }
)

// Streams that begin alike, which random damage seldom gives in this order. The third reading of each uses the cache.
func TestSimilarStreams(t *testing.T) {
	var data bytes.Buffer
	encoder := gob.NewEncoder(&data)
	encoder.Encode(Forward{1, 2})
	middle := data.Len()
	encoder.Encode(Backward{3, 4})
	whole := data.String()

	end := 1 + int(whole[0])
	withoutEndMark := string([]byte{whole[0] - 1}) + whole[1:end-1] + whole[end:]
	withOtherNames := whole[:middle] + strings.NewReplacer("Term", "Vote", "Vote", "Term").Replace(whole[middle:])
	for _, stream := range []string{withoutEndMark, whole, withOtherNames} {
		for reading := 0; reading < 3; reading++ {
			decoder := gob.NewDecoder(strings.NewReader(stream))
			var first, second Forward
			firstError, secondError := decoder.Decode(&first), decoder.Decode(&second)
			fmt.Println(first, firstError, second, secondError, rand.Int63())
		}
	}
}

func longLog(entries int, command func(int) interface{}) []Entry {
	log := make([]Entry, entries)
	for i := range log {
		log[i] = Entry{Term: 1, Command: command(i)}
	}
	return log
}

// Allocations show, without a clock, whether the caches are in use.
func TestAllocations(t *testing.T) {
	var data bytes.Buffer
	log := longLog(1000, func(int) interface{} { return []interface{}{nil} }) // gob allocates for each such nil
	save := func() { gob.NewEncoder(&data).Encode(log) }
	fmt.Println("save", testing.AllocsPerRun(5, save))

	data.Reset()
	gob.NewEncoder(&data).Encode(Args{})
	receive := func() { gob.NewDecoder(bytes.NewReader(data.Bytes())).Decode(&Args{}) }
	receive()
	fmt.Println("message", testing.AllocsPerRun(5, receive))
}

// The course's tests of memory collect garbage once, and then read the size of the heap.
func TestMemory(t *testing.T) {
	gob.NewEncoder(&bytes.Buffer{}).Encode(longLog(100, func(int) interface{} { return strings.Repeat("x", 100_000) }))
	runtime.GC()
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	if stats.HeapAlloc > 3<<20 {
		t.Fatalf("%d bytes are in use", stats.HeapAlloc)
	}
}

var alive []chan int

// The caches change where later values lie in memory. That must not decide between two timers.
func TestTimersInUsedMemory(t *testing.T) {
	for i := 0; i < 1000; i++ {
		alive = append(alive, make(chan int))
	}
	older := time.NewTimer(time.Microsecond)
	alive = nil
	runtime.GC()
	for i := 0; i < 200; i++ {
		newer := time.NewTimer(time.Microsecond) // sooner or later, it lies where a channel was
		older.Reset(time.Microsecond)
		select {
		case <-older.C:
		case <-newer.C:
			t.Fatalf("in turn %d, the newer timer came first", i)
		}
		time.Sleep(time.Microsecond)
	}
}
