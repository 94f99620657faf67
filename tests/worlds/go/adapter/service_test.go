package adapter

import (
	"bytes"
	"math"
	"reflect"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/internal/impl"
)

type entry struct {
	index int64
	Data  []byte
}

// A storage is as libraries write them.
type storage struct {
	sync.RWMutex
	log      map[uint64]*entry
	entries  []entry
	vote     [2]int
	name     string
	ratio    float64
	isLeader bool
	none     []string
	at       time.Time
	contents *bytes.Buffer
	missing  *entry
	logger   interface{}
}

func newService(persister *Persister) *Service {
	number := byte(0)
	RaftkitBytes = func(command interface{}) []byte {
		number++
		return append([]byte(RaftkitCommand), number, byte(command.(int)))
	}
	return NewService(persister, make(chan ApplyMsg, 100))
}

func TestAStorageIsSavedWithUnexportedFields(t *testing.T) {
	persister := MakePersister()
	saved := &storage{
		log: map[uint64]*entry{300: {-5, []byte("x")}, 2: {math.MinInt64, nil}}, entries: []entry{{1, []byte{}}, {2, nil}},
		vote: [2]int{1, -1}, name: "é\x00", ratio: math.Inf(-1), isLeader: true, at: time.Unix(5, 7).UTC(),
		contents: bytes.NewBufferString("written"),
	}
	for _, given := range []interface{}{saved, *saved} {
		newService(persister).Save(given)
		loaded := &storage{log: map[uint64]*entry{7: {}}, missing: &entry{}}
		if _, ok := newService(persister).Load(loaded); !ok || !reflect.DeepEqual(loaded, saved) {
			t.Errorf("loaded %+v\nsaved  %+v", loaded, saved)
		}
	}
}

// A message is as protoc-gen-go writes it.
type message struct {
	state struct{ info *impl.MessageInfo }
	Index *uint64
	Data  []byte
}

func TestOfAProtobufMessageOnlyTheDataIsSaved(t *testing.T) {
	persister, index := MakePersister(), uint64(7)
	saved := &message{Index: &index, Data: []byte("x")}
	saved.state.info = &impl.MessageInfo{Type: t}
	newService(persister).Save(saved)
	loaded := &message{}
	if newService(persister).Load(loaded); !reflect.DeepEqual(loaded, &message{Index: &index, Data: []byte("x")}) {
		t.Errorf("loaded %+v", loaded)
	}
	if found, _ := indexIn(reflect.ValueOf(struct{ Metadata *message }{loaded})); found != index {
		t.Errorf("found index %v", found)
	}
}

func TestWhatIsNoDataIsRefused(t *testing.T) {
	defer func() {
		if said, _ := recover().(string); !strings.Contains(said, "cannot save a value of type interface {}") {
			t.Errorf("said %q", said)
		}
	}()
	newService(MakePersister()).Save(&storage{logger: t})
}

func TestTheSnapshotIsKeptApart(t *testing.T) {
	persister := MakePersister()
	service := newService(persister)
	service.Apply(RaftkitBytes(1))
	service.Apply(RaftkitBytes(2))
	service.TakeSnapshot(1, []byte("the service's"))
	service.Save(entry{Data: service.Image()})
	if string(persister.ReadSnapshot()) != "the service's" || bytes.Contains(persister.ReadRaftState(), []byte("the service's")) {
		t.Errorf("saved %q and %q", persister.ReadRaftState(), persister.ReadSnapshot())
	}
	loaded, again := entry{}, newService(persister)
	if image, _ := again.Load(&loaded); !bytes.Equal(image, service.Image()) || !bytes.Equal(loaded.Data, image) || again.Applied() != 2 {
		t.Errorf("loaded %q", loaded.Data)
	}
}

// A library may keep entries that are in its snapshot, too, and has entries of its own.
func TestCommandsAreCountedBehindTheLastThatWasApplied(t *testing.T) {
	service, log := newService(MakePersister()), [][]byte{}
	for i := 0; i < 6; i++ {
		log = append(log, RaftkitBytes(7), []byte("the library's"))
		if i < 4 {
			service.Apply(log[2*i])
		}
	}
	service.TakeSnapshot(3, nil)
	for _, kept := range []int{0, 4, 6, 8} {
		service.Save(log[kept:], service.Image())
		if service.place(log[8]) != 5 || service.place(log[10]) != 6 || service.place(RaftkitBytes(7)) != 0 {
			t.Errorf("from %d on: %d, %d", kept, service.place(log[8]), service.place(log[10]))
		}
	}
}

// Another server's snapshot replaces a log that ends before it, but a library may keep the old entries.
func TestReplacedCommandsAreNotCounted(t *testing.T) {
	type logged struct {
		Index uint64
		Data  []byte
	}
	type snapshot struct {
		facts    struct{ Index uint64 }
		contents []byte
	}
	other, service := newService(MakePersister()), newService(MakePersister())
	for i := 0; i < 5; i++ {
		other.Apply(RaftkitBytes(7))
	}
	received := snapshot{contents: other.Image()}
	received.facts.Index = 8 // the library has entries of its own
	service.Restore(received.contents, 1)
	log := []logged{{3, RaftkitBytes(7)}, {4, RaftkitBytes(7)}, {9, RaftkitBytes(7)}, {10, RaftkitBytes(7)}}
	service.Save(log, received)
	if service.place(log[2].Data) != 6 || service.place(log[3].Data) != 7 {
		t.Errorf("%d, %d", service.place(log[2].Data), service.place(log[3].Data))
	}
}
