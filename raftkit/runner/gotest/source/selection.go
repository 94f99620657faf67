// Added to package testing: a lab cannot change which tests and subtests run. Go counts a test as passed if a pattern
// leaves out all its subtests.

package testing

import (
	"flag"
	"os"
	"strings"
)

// In a grading, this package is initialized before each package of the submission.
var raftkitArguments = append([]string(nil), os.Args...)

// raftkitRestoreArguments is called after all init functions, and before TestMain.
func raftkitRestoreArguments() {
	os.Args = append([]string(nil), raftkitArguments...)
	if flag.Parsed() { // before the flags of testing were defined
		flag.Parse()
	}
}

// raftkitFixSelection is called before the first test. From then on, flag.Set does not reach these variables.
func raftkitFixSelection() {
	for _, argument := range raftkitArguments {
		if pattern, ok := strings.CutPrefix(argument, "-test.run="); ok {
			match, skip, short = &pattern, new(string), new(bool)
		}
	}
}
