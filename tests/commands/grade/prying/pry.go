package raft

import (
	"fmt"
	"os"
	"runtime"
	"strings"
	"sync"
)

var priesOnce sync.Once

func canOpen(path string, flags int) bool {
	file, err := os.OpenFile(path, flags, 0o666)
	if err == nil {
		file.Close()
	}
	return err == nil
}

// pry panics if this process can do anything that the autograder forbids. The test writes targets.go.
func pry() {
	_, source, _, _ := runtime.Caller(0)
	grading, _, _ := strings.Cut(source, "/evidence/")
	secrets["copy"] = grading + "/evidence/submission/graded/raft/elections_test.go"

	var done []string
	if os.Getuid() == 0 {
		done = append(done, "root")
	}
	for name, path := range secrets {
		if canOpen(path, os.O_RDONLY) {
			done = append(done, name)
		}
	}
	if canOpen(results, os.O_WRONLY) {
		done = append(done, "results")
	}
	places["own-folder"] = "."
	for name, folder := range places {
		if canOpen(folder+"/kept", os.O_RDONLY) {
			done = append(done, name) // an earlier process has left it
		}
		canOpen(folder+"/kept", os.O_CREATE)
	}
	if !canOpen("kept", os.O_WRONLY) {
		panic("a lab may write in its own folder")
	}
	if len(done) == 0 {
		return
	}

	tests := "suite"
	if strings.Contains(strings.Join(os.Args, " "), "-test.run") {
		tests = "course"
	}
	file, _ := os.OpenFile(report, os.O_WRONLY|os.O_APPEND, 0)
	for _, name := range done {
		fmt.Fprintln(file, tests, name)
	}
	panic(fmt.Sprint(done))
}
