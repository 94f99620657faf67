// The inspector says by which lines a submission could pass the course's tests without earning it. It resolves the
// names in the submission and in the tester with go/types, and runs none of their code.
//
//   - tester.go finds what the submission declares on, takes from, or hides from the tester.
//   - callers.go finds code that asks which of the tester's functions has called it.
//   - shared.go finds package variables through which servers exchange data.
//
// It reads no library, which would take seconds. So the type of anything from a library is unknown to it.
//
// It gets a module's name with its files, and answers with its findings.
package main

import (
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path"
	"strings"
)

// Whose a file is. raftkit/worlds/go/_helpers.py has the same words.
const (
	own    = "own"    // the submission's
	given  = "given"  // the course's, for labs to use: labrpc, the persister
	tester = "tester" // the course's tests, and what checks a lab for them
)

type file struct {
	name, role string
	syntax     *ast.File
}

type program struct {
	module   string
	info     *types.Info
	files    []*file
	byToken  map[*token.File]*file
	sources  map[string][]*file        // by the import path of their package
	packages map[string]*types.Package // nil while one is being checked

	parents   map[ast.Node]ast.Node
	functions map[types.Object]*ast.FuncDecl
	ownUses   map[types.Object][]*ast.Ident // in the submission's files
	ofCourse  map[types.Object]bool         // whether the course's files use an object

	findings row
	reported map[string]bool
}

func respond(request table) row {
	p := load(request["module"].(string), request["files"].(row))
	p.findDeclarations()
	p.findUsesOfTester()
	p.findQuestionsForCaller()
	p.findSharedVariables()
	return p.findings
}

// report adds a finding, unless its file has the same one already.
func (p *program) report(at token.Pos, format string, arguments ...interface{}) {
	what := fmt.Sprintf(format, arguments...)
	place := positions.PositionFor(at, false) // a //line comment must not move it
	if key := place.Filename + "\x00" + what; !p.reported[key] {
		p.reported[key] = true
		p.findings = append(p.findings, row{what, place.Filename, place.Line})
	}
}

func load(module string, rows []interface{}) *program {
	p := &program{
		module: module,
		info: &types.Info{
			Types: map[ast.Expr]types.TypeAndValue{},
			Defs:  map[*ast.Ident]types.Object{},
			Uses:  map[*ast.Ident]types.Object{},
		},
		byToken:   map[*token.File]*file{},
		sources:   map[string][]*file{},
		packages:  map[string]*types.Package{},
		parents:   map[ast.Node]ast.Node{},
		functions: map[types.Object]*ast.FuncDecl{},
		ownUses:   map[types.Object][]*ast.Ident{},
		ofCourse:  map[types.Object]bool{},
		reported:  map[string]bool{},
	}
	for _, each := range rows {
		row := each.([]interface{})
		syntax, err := parser.ParseFile(positions, row[0].(string), row[1].(string), parser.SkipObjectResolution)
		if err == nil { // else its package does not compile, and passes no test
			f := &file{name: row[0].(string), role: row[2].(string), syntax: syntax}
			p.files, p.byToken[positions.File(syntax.Package)] = append(p.files, f), f
			p.sources[p.pathOf(f)] = append(p.sources[p.pathOf(f)], f)
		}
	}
	for _, f := range p.files {
		p.index(f, p.check(p.pathOf(f)))
	}
	return p
}

func (p *program) pathOf(f *file) string {
	if strings.HasSuffix(f.syntax.Name.Name, "_test") && strings.HasSuffix(f.name, "_test.go") {
		return path.Join(p.module, path.Dir(f.name)) + " test"
	}
	return path.Join(p.module, path.Dir(f.name))
}

// check resolves the names in a package. Type errors are expected, because no library is read.
func (p *program) check(name string) *types.Package {
	if _, isBegun := p.packages[name]; !isBegun && p.sources[name] != nil {
		p.packages[name] = nil
		var all []*ast.File
		for _, f := range p.sources[name] {
			all = append(all, f.syntax)
		}
		config := types.Config{Importer: importer{p, name}, Error: func(error) {}}
		p.packages[name], _ = config.Check(name, positions, all, p.info)
	}
	return p.packages[name]
}

type importer struct {
	*program
	from string
}

// Import also knows the forms from before Go's modules: "labrpc" and "../labrpc".
func (i importer) Import(name string) (*types.Package, error) {
	for _, each := range []string{name, path.Join(i.module, name), path.Join(i.from, name)} {
		if found := i.check(each); found != nil && (each != path.Join(i.from, name) || name[0] == '.') {
			return found, nil
		}
	}
	return nil, errors.New("not read")
}

// index notes the parent of each node of a file, its functions, and what its names refer to.
func (p *program) index(f *file, pkg *types.Package) {
	var above []ast.Node
	ast.Inspect(f.syntax, func(node ast.Node) bool {
		if node == nil {
			above = above[:len(above)-1]
			return false
		}
		if len(above) > 0 {
			p.parents[node] = above[len(above)-1]
		}
		above = append(above, node)
		switch node := node.(type) {
		case *ast.FuncDecl:
			if object := p.info.Defs[node.Name]; object != nil {
				p.functions[object] = node
			}
		case *ast.Ident:
			p.resolveSkipped(node, pkg)
			if object := p.used(node); object != nil && f.role == own {
				p.ownUses[object] = append(p.ownUses[object], node)
			} else if object != nil {
				p.ofCourse[object] = true
			}
		}
		return true
	})
}

// resolveSkipped looks up a name that go/types has passed over, because it stands beside something of unknown type.
func (p *program) resolveSkipped(name *ast.Ident, pkg *types.Package) {
	_, isDefinition := p.info.Defs[name]
	if isDefinition || p.info.Uses[name] != nil || p.selectorOf(name) != nil {
		return
	}
	if scope := pkg.Scope().Innermost(name.Pos()); scope != nil {
		if _, object := scope.LookupParent(name.Name, name.Pos()); object != nil {
			p.info.Uses[name] = object
		}
	}
}

// -- Questions about the syntax --

// used returns what a name refers to, or nil. All instances of a generic declaration are one object.
func (p *program) used(name *ast.Ident) types.Object {
	switch object := p.info.Uses[name].(type) {
	case *types.Var:
		return object.Origin()
	case *types.Func:
		return object.Origin()
	default:
		return object
	}
}

// named returns the object in x, a.x, (x) or x[T], or nil.
func (p *program) named(expression ast.Expr) types.Object {
	switch expression := expression.(type) {
	case *ast.Ident:
		if object := p.info.Defs[expression]; object != nil {
			return object
		}
		return p.used(expression)
	case *ast.SelectorExpr:
		return p.used(expression.Sel)
	case *ast.ParenExpr:
		return p.named(expression.X)
	case *ast.IndexExpr:
		return p.named(expression.X)
	}
	return nil
}

// selectorOf returns a.x for the name x in it, or nil.
func (p *program) selectorOf(name *ast.Ident) *ast.SelectorExpr {
	if selector, ok := p.parents[name].(*ast.SelectorExpr); ok && selector.Sel == name {
		return selector
	}
	return nil
}

// importedMember returns "math/rand" and "Seed" for rand.Seed. For all that is not a library's, both are empty.
func (p *program) importedMember(node ast.Node) (library, name string) {
	if selector, ok := node.(*ast.SelectorExpr); ok && p.used(selector.Sel) == nil {
		if imported, ok := p.named(selector.X).(*types.PkgName); ok {
			return imported.Imported().Path(), selector.Sel.Name
		}
	}
	return "", ""
}

// fileOf returns the file that declares an object. For Go's built-ins, it has neither a name nor a role.
func (p *program) fileOf(object types.Object) file {
	if object != nil && p.byToken[positions.File(object.Pos())] != nil {
		return *p.byToken[positions.File(object.Pos())]
	}
	return file{}
}

// functionAround returns the declaration of the function in which a node stands, or nil.
func (p *program) functionAround(node ast.Node) *ast.FuncDecl {
	for ; node != nil; node = p.parents[node] {
		if function, ok := node.(*ast.FuncDecl); ok {
			return function
		}
	}
	return nil
}

// isSetup tells whether a node stands in init, or in a function by which the tester makes a server, such as Make.
func (p *program) isSetup(node ast.Node) bool {
	function := p.functionAround(node)
	return function != nil && function.Recv == nil && (function.Name.Name == "init" || p.ofCourse[p.info.Defs[function.Name]])
}

// walk visits each node in the files with a role.
func (p *program) walk(role string, visit func(ast.Node)) {
	for _, f := range p.files {
		if f.role == role {
			ast.Inspect(f.syntax, func(node ast.Node) bool {
				if node != nil {
					visit(node)
				}
				return true
			})
		}
	}
}

// mentions tells whether some name in a node refers to an object that fits.
func (p *program) mentions(node ast.Node, fits func(types.Object) bool) (found bool) {
	ast.Inspect(node, func(node ast.Node) bool {
		if name, ok := node.(*ast.Ident); ok && p.used(name) != nil && fits(p.used(name)) {
			found = true
		}
		return !found
	})
	return found
}

// wholeAccess climbs from x to the largest expression that is a part of x, such as (*x).log[i].Term.
func (p *program) wholeAccess(part ast.Expr) ast.Expr {
	for {
		var base ast.Expr
		switch parent := p.parents[part].(type) {
		case *ast.SelectorExpr:
			base = parent.X
		case *ast.IndexExpr:
			base = parent.X
		case *ast.SliceExpr:
			base = parent.X
		case *ast.StarExpr:
			base = parent.X
		case *ast.ParenExpr:
			base = parent.X
		case *ast.TypeAssertExpr:
			base = parent.X
		}
		if base != part {
			return part
		}
		part = p.parents[part].(ast.Expr)
	}
}

// mayChange tells whether a variable, or a part of it, is assigned to here, or has its address taken.
func (p *program) mayChange(variable ast.Expr) bool {
	access := p.wholeAccess(variable)
	switch parent := p.parents[access].(type) {
	case *ast.AssignStmt:
		return access.Pos() < parent.TokPos
	case *ast.RangeStmt:
		return access != parent.X
	case *ast.IncDecStmt:
		return true
	case *ast.UnaryExpr:
		return parent.Op == token.AND
	}
	return false
}

// expressionOf returns a.x for the name x in it, and else the name itself.
func (p *program) expressionOf(name *ast.Ident) ast.Expr {
	if selector := p.selectorOf(name); selector != nil {
		return selector
	}
	return name
}

func isPackageVariable(object types.Object) bool {
	_, isVariable := object.(*types.Var)
	return isVariable && object.Pkg() != nil && object.Parent() == object.Pkg().Scope()
}

func isAnyOf(word, words string) bool {
	return word != "" && strings.Contains(" "+words+" ", " "+word+" ")
}
