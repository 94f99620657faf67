package taps

import (
	"reflect"
	"strconv"
	"strings"

	recorder "RAFTKIT_RECORDER"
)

// To try what a server has saved, raftkit makes two short runs; see raftkit/runner/gotest/tracing/clones.py.
// "disk:4:7" asks what the fifth call of Make had on its disk after seven saves. "copy:1:STATE:SNAPSHOT:METHOD:REQUESTS"
// gives these bytes, in hexadecimal digits, to the first server whose me is 1, and then calls its handler. The requests
// are written as in "Term=3,CandidateId=2;Term=4,CandidateId=0".
var trial []string

// beginTrial returns what such a run watches.
func beginTrial(watch string) string {
	words := strings.Split(watch, ":")
	if words[0] == "disk" && len(words) == 3 || words[0] == "copy" && len(words) == 6 {
		trial = words
		return noServers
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

// insertDisk fills the persister before Make reads it, if this server is to be the copy. It returns the questions.
func (s *server) insertDisk() (method string, requests []string) {
	if len(trial) != 6 || trial[1] != strconv.Itoa(s.me) || !s.persister.IsValid() {
		return "", nil
	}
	method, requests = trial[4], strings.Split(trial[5], ";")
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
	return method, requests
}

// ask calls a handler of the copy with each request, and writes the replies. This run has no other purpose, so the
// handler may wait. If its method or a field has another name, the panic ends the run without a reply.
func ask(raft reflect.Value, method string, requests []string) {
	for _, request := range requests {
		handler := raft.MethodByName(method)
		wanted := handler.Type().In(0)
		args := reflect.New(wanted).Elem()
		if wanted.Kind() == reflect.Ptr {
			args = reflect.New(wanted.Elem())
		}
		for _, pair := range strings.Split(request, ",") {
			name, digits, _ := strings.Cut(pair, "=")
			number, _ := strconv.ParseInt(digits, 10, 64)
			field := reflect.Indirect(args).FieldByName(name)
			field.Set(reflect.ValueOf(number).Convert(field.Type()))
		}
		reply := reflect.New(handler.Type().In(1).Elem())
		handler.Call([]reflect.Value{args, reply})
		write("CopyReplied", reply)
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
