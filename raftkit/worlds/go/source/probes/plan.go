package raftkit

// What raftkit and the program tell each other, in files beside the program. raftkit/commands/debug/dry_run.py is
// the other side, and explains the fields.

import (
	"os"
	"runtime"
	"strconv"
	"syscall"
	"unsafe"
)

var plan struct {
	isDryRun                      bool
	step, clockFactor, firstClerk int64
	numbers                       []interface{}
	searches                      []search
	conditions                    []condition
}

// A stop is one execution of a statement. Steps count from 1.
type stop struct{ step, ns, server, site int64 }

// A progressFile is mapped into memory, so it is complete however the process ends.
type progressFile struct {
	steps, hash, leftAtNs int64
	firstMatch            stop
	found                 [8]stop
	hashes                [1 << 24]byte // a byte of the hash after each few steps; most of the file stays a hole
}

var progress, dryRun *progressFile

func init() {
	Start = runtime.RaftkitNow()
	runtime.RaftkitKeepChance(readPlan)
}

func readPlan() {
	given := (&unpacker{mapFile("plan", 0)}).value().(map[string]interface{})
	plan.step, plan.numbers = given["step"].(int64), given["numbers"].([]interface{})
	plan.clockFactor, plan.firstClerk = given["clock_factor"].(int64), given["first_clerk"].(int64)
	for _, each := range given["searches"].([]interface{}) {
		m := each.(map[string]interface{})
		plan.searches = append(plan.searches, search{
			sites: m["sites"].([]byte), server: m["server"].(int64), ns: m["at_ns"].(int64),
			looksBack: m["looks_back"].(bool), visit: m["visit"].(int64),
		})
	}
	for _, each := range given["conditions"].([]interface{}) {
		m := each.(map[string]interface{})
		plan.conditions = append(plan.conditions, condition{
			m["sites"].([]byte), m["word"].(string), m["server"].(int64), m["fields"].([]interface{}),
		})
	}
	if plan.isDryRun = given["dry_run"] == ""; plan.isDryRun {
		progress = mapProgress(strconv.Itoa(os.Getpid()) + ".progress")
		return
	}
	progress, dryRun = mapProgress("debugged"), mapProgress(given["dry_run"].(string)+".progress")
	progress.steps, progress.hash, progress.leftAtNs = 0, 0, -1
	dieWithDelve()
	renewFolder(os.Args[0] + ".run")
}

// renewFolder gives each start a new TMPDIR and working folder. A seed gives a temporary file the same name again,
// and if that exists, os.CreateTemp draws another random number.
func renewFolder(folder string) {
	const working, testData = "/src/package", "/src/package/testdata"
	old := folder + strconv.Itoa(os.Getpid())
	must(syscall.Rename(folder, old))
	for _, each := range []string{"", "/src", working} {
		must(syscall.Mkdir(folder+each, 0o700))
	}
	syscall.Rename(old+testData, folder+testData) // most packages have none
	writeLabFiles(folder + "/src/")
	must(syscall.Chdir(folder + working))
}

// writeLabFiles makes the copy of the lab's folders and data. raftkit/worlds/go/_lab_files.py has the format.
func writeLabFiles(top string) {
	for _, each := range (&unpacker{mapFile("files", 0)}).value().([]interface{}) {
		entry := each.([]interface{})
		switch path := top + string(entry[1].([]byte)); entry[0] {
		case "d":
			must(syscall.Mkdir(path, 0o700))
		case "l":
			syscall.Symlink("package", path) // the package may have that very name
		case "f":
			fd, err := syscall.Open(path, syscall.O_WRONLY|syscall.O_CREAT, 0o600)
			must(err)
			_, err = syscall.Write(fd, entry[2].([]byte))
			must(err)
			must(syscall.Close(fd))
		}
	}
}

func mapProgress(name string) *progressFile {
	return (*progressFile)(unsafe.Pointer(&mapFile(name, int64(unsafe.Sizeof(progressFile{})))[0]))
}

func mapFile(name string, leastSize int64) []byte {
	fd, err := syscall.Open(os.Args[0]+"."+name, syscall.O_RDWR|syscall.O_CREAT, 0o600)
	must(err)
	defer syscall.Close(fd)
	var file syscall.Stat_t
	must(syscall.Fstat(fd, &file))
	size := max(file.Size, leastSize)
	must(syscall.Ftruncate(fd, size))
	data, err := syscall.Mmap(fd, 0, int(size), syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED)
	must(err)
	return data
}

func must(err error) {
	if err != nil {
		panic("raftkit cannot use its temporary files: " + err.Error())
	}
}
