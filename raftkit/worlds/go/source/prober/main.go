// The prober makes the copy of a lab that runs under Delve. It puts a call of ../probes before each statement:
//
//	rf.commitIndex = n
//	if raftkit.At(7) { raftkit_runtime.Breakpoint() }; rf.commitIndex = n
//
// So the program decides by itself where to stop, in a few nanoseconds for each statement. A conditional breakpoint of
// Delve would stop the process at each visit of its line. Text is only inserted within lines, and declares no variable.
//
// It answers with the files' new texts with the list of all sites.
package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"path"
	"slices"
	"strings"
)

type file struct {
	editedFile
	syntax *ast.File
}

var (
	serverTypes []string // FOLDER.NAME of each struct that holds the state of a server
	sites       row
)

func respond(request table) row {
	var files []*file
	for _, given := range request["files"].(row) {
		f := &file{editedFile: editedFile{name: given.(row)[0].(string), text: given.(row)[1].(string)}}
		var err error
		if f.syntax, err = parser.ParseFile(positions, f.name, f.text, parser.SkipObjectResolution); err != nil {
			f.syntax = &ast.File{} // the compiler reports the error, unless a build constraint excludes this file
		}
		f.findServerTypes()
		files = append(files, f)
	}
	var texts row
	for _, f := range files {
		texts = append(texts, f.probed(request["probes"].(string)))
	}
	return row{texts, sites}
}

// findServerTypes looks for Raft, and for the structs above it. The handouts give each of those a field me.
func (f *file) findServerTypes() {
	for _, declaration := range f.syntax.Decls {
		ast.Inspect(declaration, func(node ast.Node) bool {
			if spec, ok := node.(*ast.TypeSpec); ok {
				if fields, ok := spec.Type.(*ast.StructType); ok && (spec.Name.Name == "Raft" || hasMe(fields)) {
					serverTypes = append(serverTypes, f.qualified(spec.Name))
				}
			}
			return true
		})
	}
}

func hasMe(fields *ast.StructType) bool { return slices.Contains(names(fields.Fields), "me") }

func (f *file) qualified(name ast.Expr) string { return fmt.Sprint(path.Dir(f.name), ".", name) }

// names returns the names by which fields or parameters can be used.
func names(list *ast.FieldList) (found []string) {
	for i := 0; list != nil && i < len(list.List); i++ {
		for _, name := range list.List[i].Names {
			if name.Name != "_" {
				found = append(found, name.Name)
			}
		}
	}
	return found
}

func (f *file) probed(probes string) string {
	for _, each := range f.syntax.Decls {
		if function, ok := each.(*ast.FuncDecl); ok && function.Body != nil {
			f.probeEntry(function)
			f.probeBody(function)
		}
	}
	if len(f.insertions) > 0 {
		f.insert(f.syntax.Name.End(), `; import (raftkit %q; raftkit_runtime "runtime")`, probes)
	}
	return f.newText()
}

// probeEntry also passes on the receiver if that is a server, and the arguments if the method may handle an RPC.
func (f *file) probeEntry(function *ast.FuncDecl) {
	kind, server, args := -1, "nil", "nil"
	if receiver := names(function.Recv); len(receiver) == 1 {
		if pointer, ok := function.Recv.List[0].Type.(*ast.StarExpr); ok {
			if kind = slices.Index(serverTypes, f.qualified(pointer.X)); kind >= 0 {
				server = receiver[0]
			}
		}
		if given := names(function.Type.Params); function.Name.IsExported() && len(given) == 2 {
			args = given[0]
		}
	}
	f.probe(function.Body.Lbrace+1, fmt.Sprintf("Enter(%d, %d, %s, %s)", f.site(function, function), kind, server, args))
}

func (f *file) probeBody(function *ast.FuncDecl) {
	ast.Inspect(function.Body, func(node ast.Node) bool {
		var statements []ast.Stmt
		switch node := node.(type) {
		case *ast.BlockStmt:
			statements = node.List
		case *ast.CaseClause:
			statements = node.Body
		case *ast.CommClause:
			f.probe(node.Colon+1, fmt.Sprintf("At(%d)", f.site(function, node)))
			statements = node.Body
		case *ast.IfStmt:
			if next, ok := node.Else.(*ast.IfStmt); ok { // a statement can stand before it only in a block
				f.insert(next.Pos(), "{")
				f.insert(next.End(), "}")
				statements = []ast.Stmt{next}
			}
		}
		for _, each := range statements {
			f.probeStatement(function, each)
		}
		return true
	})
}

func (f *file) probeStatement(function *ast.FuncDecl, statement ast.Stmt) {
	switch statement.(type) {
	case *ast.CaseClause, *ast.CommClause, *ast.BlockStmt, *ast.EmptyStmt:
		return
	}
	if f.isAddedByRaftkit(statement) {
		return
	}
	call := fmt.Sprintf("At(%d)", f.site(function, statement))
	f.probe(statement.Pos(), call)
	if labeled, ok := statement.(*ast.LabeledStmt); ok {
		statement = labeled.Stmt
	}
	switch loop := statement.(type) { // the head of a loop runs again in each turn
	case *ast.ForStmt:
		f.probe(loop.Body.Lbrace+1, call)
	case *ast.RangeStmt:
		f.probe(loop.Body.Lbrace+1, call)
	}
}

// isAddedByRaftkit recognises statements such as `var raftkitLoop ...` and `defer raftkit_taps.Make(...)`.
func (f *file) isAddedByRaftkit(statement ast.Stmt) bool {
	text := f.text[offsetAt(statement.Pos()):]
	text = strings.TrimPrefix(strings.TrimPrefix(text, "var "), "defer ")
	return strings.HasPrefix(text, "raftkit") || strings.HasPrefix(text, "Raftkit")
}

// site adds a ProbeSite of _instrumenting.py, and returns its number.
func (f *file) site(function *ast.FuncDecl, node ast.Node) int {
	sites = append(sites, row{f.name, lineAt(node.Pos()), lineAt(node.End()), function.Name.Name, node == function})
	return len(sites) - 1
}

// probe calls Breakpoint from the lab's own function, because Delve shows its caller.
func (f *file) probe(at token.Pos, call string) {
	f.insert(at, "if raftkit.%s { raftkit_runtime.Breakpoint() }; ", call)
}
