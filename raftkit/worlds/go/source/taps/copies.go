package taps

import (
	"reflect"
	"strconv"
	"strings"

	recorder "RAFTKIT_RECORDER"
)

// To try what a server has saved, raftkit makes two short runs; see raftkit/runner/gotest/tracing/copies.py.
// "disk:4:7" asks what the fifth call of Make had on its disk after seven saves. "copy:1:STATE:SNAPSHOT" gives these
// bytes, in hexadecimal digits, to the first server whose me is 1.
var trial []string

// beginTrial returns what such a run watches.
func beginTrial(watch string) string {
	switch words := strings.Split(watch, ":"); {
	case words[0] == "disk" && len(words) == 3:
		trial = words
		return noServers
	case words[0] == "copy" && len(words) == 4:
		trial = words
		return fieldsPrefix + "0"
	}
	return watch
}

// reportDisk writes the server's disk, if it is the one that was asked for.
func (s *server) reportDisk() {
	if len(trial) == 3 && trial[1] == strconv.Itoa(s.number) && trial[2] == strconv.Itoa(s.saves) {
		state, snapshot := s.saved()
		write("SavedDisk", state, snapshot)
	}
}

// insertDisk fills the persister before Make reads it, if this server is to be the copy.
func (s *server) insertDisk() {
	if len(trial) != 4 || trial[1] != strconv.Itoa(s.me) || !s.persister.IsValid() {
		return
	}
	state, snapshot := fromHex(trial[2]), fromHex(trial[3])
	trial = nil
	for i, fields := 0, s.persister.Elem(); i < fields.NumField(); i++ {
		if field := fields.Field(i); field.Type() == reflect.TypeOf(state) {
			writable := recorder.At(field.Type(), field.Addr().UnsafePointer())
			if isSnapshotField(fields.Type().Field(i)) {
				writable.SetBytes(snapshot)
			} else {
				writable.SetBytes(state)
				state = nil
			}
		}
	}
}

// fromHex stands in for encoding/hex, which this package must not import.
func fromHex(digits string) (data []byte) {
	for i := 0; i+1 < len(digits); i += 2 {
		value, _ := strconv.ParseUint(digits[i:i+2], 16, 8)
		data = append(data, byte(value))
	}
	return data
}
