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
	var answer packer
	answer.value(respond((&unpacker{data}).value().(table)))
	must(os.WriteFile(os.Args[2], answer, 0o600))
}

func must(err error) {
	if err != nil {
		println(err.Error())
		os.Exit(1)
	}
}

// value writes an answer, or a part of one.
func (p *packer) value(value interface{}) {
	switch value := value.(type) {
	case bool:
		p.flag(value)
	case int:
		p.integer(int64(value))
	case string:
		p.text(value)
	case packer: // Python decodes it only if it needs it
		p.bytes(value)
	case []string:
		p.array(len(value))
		for _, text := range value {
			p.text(text)
		}
	case row:
		p.array(len(value))
		for _, part := range value {
			p.value(part)
		}
	default:
		value.(interface{ pack(*packer) }).pack(p)
	}
}
