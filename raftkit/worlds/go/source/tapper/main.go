// The tapper adds calls of ../taps to the files of a lab and its tester. It inserts text within lines, by Go's syntax
// and by the names in raftkit/course/tester_functions.py:
//
//	func (rf *Raft) GetState() (int, bool) {
//	func (rf *Raft) GetState() (raftkit0 int, raftkit1 bool) { defer raftkit_taps.Raft("GetState", rf)(&raftkit0, &raftkit1);
//
// It answers with the files' new texts.
package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"regexp"
	"strings"
)

// A tap is for the functions whose PACKAGE:TYPE.NAME or PACKAGE:NAME matches its pattern.
type tap struct {
	name    string
	pattern *regexp.Regexp
}

var taps []tap

// The usual name of each function that an edition has renamed.
var usualNames map[string]interface{}

var testName = regexp.MustCompile(`^Test[^a-z]`)

// What the lab's fork calls Make, Start and so on.
var ownNames map[string]interface{}

type file struct {
	editedFile
	pkg   string
	names int // that it has given to parameters and results
}

func respond(request table) (texts row) {
	ownNames = request["names"].(table)
	usualNames = request["usual_names"].(table)
	for _, tapped := range request["tapped"].(row) {
		name, pattern := tapped.(row)[0].(string), tapped.(row)[1].(string)
		taps = append(taps, tap{name, regexp.MustCompile("^(" + pattern + ")$")})
	}
	for _, each := range request["files"].(row) {
		given := each.(row)
		f := &file{editedFile: editedFile{name: given[0].(string), text: given[1].(string)}, pkg: given[2].(string)}
		texts = append(texts, f.tapped(request["taps"].(string)))
	}
	return texts
}

func (f *file) tapped(path string) string {
	syntax, err := parser.ParseFile(positions, f.name, f.text, parser.SkipObjectResolution)
	if err != nil { // the lab compiles, so a build constraint excludes this file
		return f.text
	}
	var functions []*ast.FuncDecl
	hasTests := false
	for _, each := range syntax.Decls {
		if function, ok := each.(*ast.FuncDecl); ok && function.Body != nil {
			functions, hasTests = append(functions, function), hasTests || f.isTest(function)
		}
	}
	for _, function := range functions {
		if f.tapFunction(function); f.pkg == "labrpc" {
			f.followRequests(function)
		} else if hasTests {
			f.followTest(function)
		}
	}
	if len(f.insertions) > 0 {
		f.insert(syntax.Name.End(), "; import raftkit_taps %q", path)
	}
	return f.newText()
}

func (f *file) isTest(function *ast.FuncDecl) bool {
	name := function.Name.Name
	return strings.HasSuffix(f.name, "_test.go") && function.Recv == nil && testName.MatchString(name) && name != "TestMain"
}

// afterHold returns where a tap begins. If a call can be held, its tap must see the arguments as they are after that.
func afterHold(body *ast.BlockStmt) token.Pos {
	for _, statement := range body.List[:min(1, len(body.List))] {
		if first, ok := statement.(*ast.ExprStmt); ok && types.ExprString(first.X) == "raftkit_timing.Requesting()" {
			return first.End() + token.Pos(len(";"))
		}
	}
	return body.Lbrace + 1
}

// tapFunction passes the receiver and the parameters to a tap, and at the function's end the addresses of the results.
func (f *file) tapFunction(function *ast.FuncDecl) {
	fullName := strings.TrimPrefix(receiverOf(function)+"."+f.labsName(function.Name.Name), ".")
	if usual, isRenamed := usualNames[fullName].(string); isRenamed {
		fullName = usual
	}
	name := fullName[strings.LastIndex(fullName, ".")+1:]
	for _, tap := range taps {
		if tap.pattern.MatchString(f.pkg + ":" + fullName) {
			given := append(f.named(function.Recv, ""), f.named(function.Type.Params, "")...)
			results := f.named(function.Type.Results, "&")
			f.insert(afterHold(function.Body), "defer raftkit_taps.%s(%q, %s)(%s); ",
				tap.name, name, strings.Join(given, ", "), strings.Join(results, ", "))
		}
	}
}

// labsName returns MIT's name for a function. Where Start is called PutCommand, a method Start is a helper, and has none.
func (f *file) labsName(name string) string {
	if f.pkg != "raft" {
		return name
	}
	for labs, own := range ownNames {
		if own == name {
			return labs
		}
	}
	if ownNames[name] != nil {
		return ""
	}
	return name
}

func receiverOf(function *ast.FuncDecl) string {
	if function.Recv != nil && len(function.Recv.List) == 1 {
		if pointer, ok := function.Recv.List[0].Type.(*ast.StarExpr); ok {
			return fmt.Sprint(pointer.X)
		}
	}
	return ""
}

// named gives a name to each parameter or result that has none, and returns all names with a prefix.
func (f *file) named(list *ast.FieldList, prefix string) (names []string) {
	for i := 0; list != nil && i < len(list.List); i++ {
		field := list.List[i]
		if len(field.Names) == 0 {
			if !list.Opening.IsValid() {
				f.insert(field.Pos(), "(")
				f.insert(field.End(), ")")
			}
			names = append(names, prefix+f.newName(field.Pos(), " "))
		}
		for _, name := range field.Names {
			if name.Name == "_" {
				names = append(names, prefix+f.newName(name.Pos(), "")+"_")
			} else {
				names = append(names, prefix+name.Name)
			}
		}
	}
	return names
}

func (f *file) newName(at token.Pos, gap string) string {
	f.names++
	f.insert(at, "raftkit%d%s", f.names, gap)
	return fmt.Sprintf("raftkit%d", f.names)
}

// followRequests taps where an end sends a request to the network's goroutine, and where reflection calls its handler.
func (f *file) followRequests(function *ast.FuncDecl) {
	method := `""`
	for _, field := range function.Type.Params.List {
		if fmt.Sprint(field.Type) == "string" && len(field.Names) > 0 && method == `""` {
			method = field.Names[0].Name
		}
	}
	var before ast.Node // the select of which a send is a case
	ast.Inspect(function.Body, func(node ast.Node) bool {
		switch node := node.(type) {
		case *ast.SelectStmt:
			before = node
		case *ast.SendStmt:
			if request, ok := node.Value.(*ast.Ident); ok && receiverOf(function) == "ClientEnd" {
				if before == nil || before.End() < node.Pos() {
					before = node
				}
				f.insert(before.Pos(), "raftkit_taps.Pass(%s); ", request.Name)
			}
		case *ast.CallExpr:
			if called, ok := node.Fun.(*ast.SelectorExpr); ok && called.Sel.Name == "Call" && len(node.Args) == 1 {
				f.insert(called.Pos(), "raftkit_taps.Handler(%s, ", method)
				f.insert(called.End(), ")")
			}
		}
		return true
	})
}

// followTest says before each statement of a test, and of the helpers in its file, on which line it stands.
func (f *file) followTest(function *ast.FuncDecl) {
	if f.isTest(function) {
		f.insert(function.Body.Lbrace+1, "raftkit_taps.BeginTest(); ")
	}
	ast.Inspect(function.Body, func(node ast.Node) bool {
		var statements []ast.Stmt
		switch node := node.(type) {
		case *ast.BlockStmt:
			statements = node.List
		case *ast.CaseClause:
			statements = node.Body
		}
		for _, each := range statements {
			switch each.(type) {
			case *ast.ExprStmt, *ast.AssignStmt, *ast.IfStmt:
				f.insert(each.Pos(), "raftkit_taps.At(%q, %d); ", f.name, lineAt(each.Pos()))
			}
		}
		return true
	})
}
