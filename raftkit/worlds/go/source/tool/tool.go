package main

// This file is a part of each program that reads a lab's source: the reader, rewriter and inspector.
// Each of them defines respond. It must not import go/types, which the first build of the reader would have to compile.

import (
	"go/token"
	"os"
)

type (
	row   = []interface{}
	table = map[string]interface{}
)

var positions = token.NewFileSet()

// main has two arguments, which are files in MessagePack: the request that it reads, and the answer that it writes.
func main() {
	data, err := os.ReadFile(os.Args[1])
	must(err)
	answer := respond((&unpacker{data}).value().(table))
	must(os.WriteFile(os.Args[2], packed(answer), 0o600))
}

func must(err error) {
	if err != nil {
		println(err.Error())
		os.Exit(1)
	}
}
