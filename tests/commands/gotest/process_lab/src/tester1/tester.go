// Package tester starts and kills its servers as processes, like the course's tester of 2026.
package tester

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"

	"6.5840/tester1/sockrpc"
)

type Daemon struct {
	*sockrpc.RPCClnt
	cmd *exec.Cmd
}

// StartDaemon finds the program from "src" in the working folder's path, and panics if there is no "src".
func StartDaemon(program, name string) *Daemon {
	runtime.GOMAXPROCS(4)
	here, _ := os.Getwd()
	cmd := exec.Command(filepath.Join(here[:strings.LastIndex(here, "src")], "src/main", program), name)
	if err := cmd.Start(); err != nil {
		panic(err)
	}
	return &Daemon{sockrpc.NewRPCClnt("tester", name), cmd}
}

func (d *Daemon) Kill() {
	d.cmd.Process.Kill()
	d.cmd.Wait()
}

// InitDaemon is called by a server's main, and never returns.
func InitDaemon(args []string, start func(tester *sockrpc.RPCClnt) any) {
	sockrpc.NewRPCSrv(args[0]).AddService(start(sockrpc.NewRPCClnt(args[0], "tester")))
	select {}
}
