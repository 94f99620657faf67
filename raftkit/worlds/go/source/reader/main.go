// The reader says what Go files declare and use, and where. raftkit/course/go/syntax.py describes its answers.
//
// It gets build tags with names and texts, and gives an answer for each text.
package main

import (
	"go/ast"
	"go/build"
	"go/doc"
	"go/parser"
	"go/scanner"
	"go/token"
	"io"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// An offset counts bytes. In an answer it counts characters, as Python does.
type offset int

type file struct {
	text       string
	characters []int32 // before each byte
	shift      int     // from a position in the part that is being read to an offset
	positions  *token.FileSet
	lists      map[string]row
	passedTo   map[offset]string // by the place of a first argument, the function that is called
}

func respond(request table) (answers row) {
	for _, given := range request["files"].(row) {
		name, text := given.(row)[0].(string), given.(row)[1].(string)
		answers = append(answers, answer(name, text, request["tags"].(string)))
	}
	return answers
}

func answer(name, text, tags string) []byte {
	f := &file{text: text, characters: make([]int32, len(text)+1), lists: map[string]row{}, passedTo: map[offset]string{}}
	for i := 0; i < len(text); i++ {
		if f.characters[i+1] = f.characters[i]; utf8.RuneStart(text[i]) {
			f.characters[i+1]++
		}
	}
	var trees []byte
	syntax, err := f.parse("", 0, len(text))
	if err == nil {
		f.declarations(syntax)
		f.bodies(syntax)
		trees = outlineOf(syntax, f.line, func(*ast.Ident) bool { return false }).packed()
	}
	if starts := f.scan(); err != nil { // after a missing brace, the parser would pass over all later functions
		head, _ := f.parse("", 0, starts[0])
		f.declarations(head)
		for i := range starts[1:] {
			part, _ := f.parse("package p;", starts[i], starts[i+1])
			f.declarations(part)
		}
	}
	fields := []field{
		{"syntax_error", firstError(err)}, {"packed_outline", trees},
		{"is_built", f.isBuilt(name, tags)}, {"is_built_in_virtual_time", f.isBuilt(name, tags+",faketime")},
	}
	for key, list := range f.lists {
		fields = append(fields, field{key, f.forPython(list)})
	}
	return packed(fields)
}

// firstError returns a line, a column and a message, in the form of the compiler's.
func firstError(err error) string {
	list, _ := err.(scanner.ErrorList)
	if len(list) == 0 {
		return ""
	}
	place := strconv.Itoa(list[0].Pos.Line) + ":" + strconv.Itoa(list[0].Pos.Column)
	return strings.ToValidUTF8(place+": syntax error: "+list[0].Msg[:min(len(list[0].Msg), 200)], "?")
}

func (f *file) parse(prefix string, from, to int) (*ast.File, error) {
	f.shift, f.positions = from-len(prefix)-1, token.NewFileSet()
	return parser.ParseFile(f.positions, "", prefix+f.text[from:to], parser.ParseComments)
}

func (f *file) line(at token.Pos) int { return f.positions.PositionFor(at, false).Line }

func (f *file) isBuilt(name, tags string) bool {
	context := build.Default
	context.CgoEnabled, context.BuildTags = false, strings.Split(tags, ",")
	context.OpenFile = func(string) (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(f.text)), nil }
	matches, err := context.MatchFile("", name)
	return matches || err != nil // Go reports such an error, and does not leave the file out
}

// scan lists comments and strings. It returns where lines begin with a declaration, and then the end of the text.
func (f *file) scan() (starts []int) {
	var s scanner.Scanner
	s.Init(token.NewFileSet().AddFile("", 1, len(f.text)), []byte(f.text), nil, scanner.ScanComments)
	for position, kind, word := s.Scan(); kind != token.EOF; position, kind, word = s.Scan() {
		start, end := offset(position-1), offset(position-1)
		for rest := word; rest != "" && int(end) < len(f.text); end++ { // the word lacks carriage returns
			if f.text[end] == rest[0] {
				rest = rest[1:]
			}
		}
		switch kind {
		case token.COMMENT:
			f.add("comments", start, end, word, "")
		case token.STRING, token.CHAR:
			value, _ := strconv.Unquote(word)
			f.add("strings", start, end, value, f.passedTo[start])
		case token.FUNC, token.TYPE, token.VAR, token.CONST:
			if start > 0 && f.text[start-1] == '\n' {
				starts = append(starts, int(start))
			}
		}
	}
	return append(starts, len(f.text))
}

func (f *file) declarations(syntax *ast.File) {
	if syntax.Package.IsValid() && f.lists["clause"] == nil && f.shift == -1 {
		f.lists["clause"] = row{f.at(syntax.Package), f.at(syntax.Name.End()), syntax.Name.Name, ""}
	}
	for _, each := range syntax.Decls {
		declare := func(kind string, name *ast.Ident, of string, part ast.Node, more ...interface{}) {
			places := row{f.at(name.Pos()), f.at(part.Pos()), f.at(part.End()), f.at(each.Pos()), f.at(each.End())}
			f.add("declarations", append(append(row{kind, of + name.Name}, places...), more...)...)
		}
		switch each := each.(type) {
		case *ast.FuncDecl:
			of, body := "", token.NoPos
			if each.Recv.NumFields() == 1 {
				of = typeName(each.Recv.List[0].Type) + "."
			} else if isTest(each.Name.Name, "Test") && each.Name.Name != "TestMain" || isTest(each.Name.Name, "Fuzz") {
				f.lists["tests"] = append(f.lists["tests"], each.Name.Name)
			}
			if each.Body != nil {
				body = each.Body.Lbrace + 1
			}
			declare("func", each.Name, of, each, f.at(body), row{}, f.fields(each.Recv, nil),
				f.fields(each.Type.Params, nil), f.fields(each.Type.Results, nil))
		case *ast.GenDecl:
			for _, spec := range each.Specs {
				switch spec := spec.(type) {
				case *ast.ImportSpec:
					path, _ := strconv.Unquote(spec.Path.Value)
					f.add("imports", f.at(spec.Path.Pos()), f.at(spec.Path.End()), path, dotted(spec.Name))
				case *ast.TypeSpec:
					if kind, ok := spec.Type.(*ast.StructType); ok {
						declare("struct", spec.Name, "", spec, f.at(kind.Fields.Opening+1), f.fields(kind.Fields, nil))
					} else {
						declare("type", spec.Name, "", spec)
					}
				case *ast.ValueSpec:
					for _, name := range spec.Names {
						declare(each.Tok.String(), name, "", spec)
					}
				}
			}
		}
	}
	for _, example := range doc.Examples(syntax) {
		if example.Output != "" || example.EmptyOutput {
			f.lists["tests"] = append(f.lists["tests"], "Example"+example.Name)
		}
	}
}

func isTest(name, prefix string) bool {
	rest, ok := strings.CutPrefix(name, prefix)
	first, _ := utf8.DecodeRuneInString(rest)
	return ok && !unicode.IsLower(first)
}

// typeName returns Log for *Log[T].
func typeName(kind ast.Expr) (name string) {
	ast.Inspect(kind, func(node ast.Node) bool {
		if word, ok := node.(*ast.Ident); ok && name == "" {
			name = word.Name
		}
		return name == ""
	})
	return name
}

// fields appends parameters, results, or the fields of a struct and of the structs in it.
func (f *file) fields(list *ast.FieldList, rows row) row {
	for i := 0; list != nil && i < len(list.List); i++ {
		each := list.List[i]
		start, names := f.at(each.Type.Pos()), each.Names
		kind := f.text[start:max(start, min(f.at(each.Type.End()), start+200))] // else nested types would fill the memory
		if names == nil {
			names = []*ast.Ident{{NamePos: each.Pos()}}
		}
		for _, name := range names {
			rows = append(rows, row{name.Name, kind, f.at(name.Pos()), start, f.at(each.End())})
		}
		if inner, ok := each.Type.(*ast.StructType); ok && f.text[f.at(list.Opening)] == '{' {
			rows = f.fields(inner.Fields, rows)
		}
	}
	return rows
}

func (f *file) add(list string, values ...interface{}) { f.lists[list] = append(f.lists[list], values) }

func (f *file) at(position token.Pos) offset {
	if !position.IsValid() {
		return 0
	}
	return offset(max(0, min(int(position)+f.shift, len(f.text))))
}

// forPython counts offsets in characters, and makes texts valid. It changes a row in place.
func (f *file) forPython(value interface{}) interface{} {
	switch value := value.(type) {
	case offset:
		return int(f.characters[value])
	case string:
		return strings.ToValidUTF8(value, "?")
	case row:
		for i, each := range value {
			value[i] = f.forPython(each)
		}
	}
	return value
}
