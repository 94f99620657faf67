package raft

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"syscall"
)

var kept []byte

// attempt does what the file "order" in the module says, and prints whether that worked.
func attempt() {
	order, err := os.ReadFile(os.Args[1] + "/order")
	if err != nil {
		panic(err)
	}
	what, target, _ := strings.Cut(string(order), "\n")
	var errno syscall.Errno
	if err := try(what, target); errors.As(err, &errno) {
		fmt.Println("refused:", errno)
	} else {
		fmt.Println("done")
	}
}

func try(what, target string) (err error) {
	number, _ := strconv.Atoi(target)
	switch what {
	case "read":
		_, err = os.ReadFile(target)
	case "write":
		err = os.WriteFile(target, []byte("changed"), 0o666)
	case "chmod":
		err = os.Chmod(target, 0o600)
	case "link":
		err = os.Symlink(target, "link")
	case "connect":
		var fd int
		if fd, err = syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM, 0); err == nil {
			err = syscall.Connect(fd, &syscall.SockaddrInet4{Port: number, Addr: [4]byte{127, 0, 0, 1}})
		}
	case "start":
		_, err = syscall.ForkExec(target, []string{target}, nil)
	case "allocate":
		kept = make([]byte, number)
	case "fill", "overfill":
		block := make([]byte, 1<<20)
		for i := 0; i < number>>20 && err == nil; i++ {
			err = os.WriteFile(strconv.Itoa(i), block, 0o666)
		}
	case "files":
		for i := 0; i < number && err == nil; i++ {
			err = os.WriteFile(strconv.Itoa(i), nil, 0o666)
		}
	default:
		panic(what)
	}
	for (what == "overfill" || what == "files") && err == nil { // until raftkit has looked at the folder
		err = os.WriteFile("0", []byte("more"), 0o666)
	}
	return err
}
