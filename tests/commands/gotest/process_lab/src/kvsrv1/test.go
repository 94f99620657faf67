package kvsrv

import (
	"fmt"
	"os"
	"runtime"
	"testing"
)

// fatal fails a test as the tester of 2025 and 2026 does: Go's testing never sees the complaint.
func fatal(t *testing.T, complaint string) {
	_, file, line, _ := runtime.Caller(1)
	fmt.Printf("Fatal: %s\n        %s:%d\n", complaint, file, line)
	page, _ := os.CreateTemp("", "porcupine-*.html")
	fmt.Fprint(page, "<p>annotations</p>")
	fmt.Printf("info: wrote visualization to %s\n", page.Name())
	t.FailNow()
}
