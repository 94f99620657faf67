package taps

import (
	"reflect"
	"slices"
	"strings"
	"unsafe"
)

// The taps know a lab's fields and methods by their names. This file notices when the run shows that one has another.

var toldUnseen []string

func unseen(what string, why string) {
	if !slices.Contains(toldUnseen, what) {
		toldUnseen = append(toldUnseen, what)
		write("Unseen", what, why)
	}
}

// checkMessage is called with each ApplyMsg that a service gets.
func checkMessage(message reflect.Value) {
	what := "snapshots"
	if _, isCommand := commandIndex(message); isCommand || !flagOf(message, "SnapshotValid") {
		what = "commands"
	}
	if field := lackingField(message); field != "" {
		unseen(what, "ApplyMsg has no field `"+field+"`")
	}
}

// checkArguments is called with those of Make. A fork may have no persister at all.
func (s *server) checkArguments(given []interface{}) {
	s.lastState, _ = s.saved()
	for _, each := range given {
		if !s.persister.IsValid() && reflect.Indirect(reflect.ValueOf(each)).Kind() == reflect.Struct {
			unseen("saves", "Make takes no *Persister")
		}
	}
}

// checkSaves notices a state that no tapped method has saved.
func (s *server) checkSaves() {
	if s.isStopped || s.openSaves > 0 { // the next incarnation may have the same persister
		return
	}
	if state, _ := s.saved(); unsafe.SliceData(state) != unsafe.SliceData(s.lastState) {
		unseen("saves", "the persister saves by a method whose name does not begin with Save")
	}
}

// checkSnapshotField is called when a service takes a snapshot.
func (s *server) checkSnapshotField() {
	for i := 0; s.persister.IsValid() && i < s.persister.Elem().NumField(); i++ {
		if isSnapshotField(s.persister.Elem().Type().Field(i)) {
			return
		}
	}
	unseen("saved snapshots", "the persister has no field `snapshot []byte`")
}

func isSnapshotField(field reflect.StructField) bool {
	return field.Type == reflect.TypeOf([]byte(nil)) && strings.Contains(strings.ToLower(field.Name), "snap")
}
