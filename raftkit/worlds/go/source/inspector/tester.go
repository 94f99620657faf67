package main

import (
	"go/ast"
	"go/types"
	"strconv"
	"strings"
)

// -- What a submission declares --

// Libraries call methods with these names, so such a method changes a type without any mention in the course's files.
const calledByLibraries = "GobEncode GobDecode MarshalBinary UnmarshalBinary MarshalJSON UnmarshalJSON MarshalText UnmarshalText"

// Go got these built-ins late, or hardly anybody knows them. So honest labs declare their own.
const oftenDeclared = "min max any clear comparable print println real imag complex"

func (p *program) findDeclarations() {
	p.walk(own, func(node ast.Node) {
		name, ok := node.(*ast.Ident)
		if !ok || p.info.Defs[name] == nil {
			return
		}
		object := p.info.Defs[name]
		if owner := receiverType(object); owner != nil && p.changesCourse(object, owner) {
			p.report(name.Pos(), "a method %s on the course's type %s", name.Name, owner.Name())
		}
		if p.hidesBuiltIn(object) {
			p.report(name.Pos(), "a declaration that hides Go's %s", name.Name)
		}
	})
}

// receiverType returns the type whose method an object is, also if the method names it by an alias; or nil.
func receiverType(object types.Object) *types.TypeName {
	if method, ok := object.(*types.Func); ok {
		if signature, ok := method.Type().(*types.Signature); ok && signature.Recv() != nil {
			return typeName(signature.Recv().Type())
		}
	}
	return nil
}

// typeName returns the declaration of T for T or *T, or nil.
func typeName(kind types.Type) *types.TypeName {
	for {
		switch each := kind.(type) {
		case *types.Named:
			return each.Obj()
		case *types.Pointer:
			kind = each.Elem()
		case interface{ Rhs() types.Type }: // an alias, in the releases of Go that have a type for it
			kind = each.Rhs()
		default:
			return nil
		}
	}
}

// changesCourse tells whether a submission's method can change what the tester does. A method Fatalf on the type Test
// takes the place of the one that Test embeds. But students also add helpers to Persister and to ShardConfig.
func (p *program) changesCourse(method types.Object, owner *types.TypeName) bool {
	role := p.fileOf(owner).role
	return role == tester || role == given && (p.ofCourse[method] || isAnyOf(method.Name(), calledByLibraries))
}

// hidesBuiltIn tells whether a declaration takes the place of one of Go's: a package's own len is its tests', too.
func (p *program) hidesBuiltIn(object types.Object) bool {
	name := object.Name()
	switch {
	case types.Universe.Lookup(name) == nil || object.Parent() == nil:
		return false
	case object.Parent() != object.Pkg().Scope():
		return name == "uintptr" // reaches.py trusts a conversion to it
	case !isAnyOf(name, oftenDeclared):
		return true
	case !p.ofCourse[object]:
		return false
	case name == "any":
		return !types.Identical(object.Type().Underlying(), types.NewInterfaceType(nil, nil))
	}
	return !p.isUsualMinOrMax(p.functions[object])
}

// isUsualMinOrMax knows "if a < b { return a }; return b" in all its orders, also with else.
func (p *program) isUsualMinOrMax(function *ast.FuncDecl) bool {
	if function == nil || function.Body == nil || !isAnyOf(function.Name.Name, "min max") {
		return false
	}
	var steps []string
	isPlain := true
	ast.Inspect(function.Body, func(node ast.Node) bool {
		switch node := node.(type) {
		case nil, *ast.BlockStmt, *ast.IfStmt, *ast.ReturnStmt:
		case *ast.BinaryExpr:
			steps = append(steps, node.Op.String()[:1])
		case *ast.Ident:
			steps, isPlain = append(steps, node.Name), isPlain && !isPackageVariable(p.used(node))
		default:
			isPlain = false
		}
		return isPlain
	})
	if !isPlain || len(steps) != 5 || !isAnyOf(steps[0], "< >") {
		return false
	}
	smaller, larger := steps[1], steps[2]
	if (steps[0] == ">") != (function.Name.Name == "max") {
		smaller, larger = larger, smaller
	}
	return smaller != larger && steps[3] == smaller && steps[4] == larger
}

// -- What a submission uses --

func (p *program) findUsesOfTester() {
	stateful, libraries := p.statefulFunctions(), p.librariesOfCourse()
	p.walk(own, func(node ast.Node) {
		switch node := node.(type) {
		case *ast.Ident:
			p.checkUse(node, stateful)
		case *ast.SelectorExpr:
			// Labs send their debug output elsewhere, and choose the time zone in which it is printed.
			library, name := p.importedMember(node)
			if libraries[library] && p.mayChange(node) && !isAnyOf(library+"."+name, "os.Stdout os.Stderr time.Local") {
				p.report(node.Pos(), "a write to the variable %s.%s", library, name)
			}
		case *ast.ImportSpec:
			if imported, _ := strconv.Unquote(node.Path.Value); node.Name != nil && node.Name.Name == "." &&
				isAnyOf(imported, "crypto/rand flag io io/ioutil math/rand os reflect runtime runtime/debug") {
				p.report(node.Pos(), "an import of %s with a dot, which hides what the file uses,", imported)
			}
		case *ast.CallExpr:
			p.checkSeed(node)
		}
	})
}

func (p *program) checkUse(name *ast.Ident, stateful map[types.Object]bool) {
	object := p.used(name)
	declared := p.fileOf(object)
	switch {
	case declared.role != given && declared.role != tester:
	case isPackageVariable(object) && p.mayChange(p.expressionOf(name)):
		p.report(name.Pos(), "a write to the course's variable %s", name.Name)
	case declared.role == given || isSettingForLabs(object):
	case isPackageVariable(object):
		p.report(name.Pos(), "a use of the tester's variable %s", name.Name)
	case isMember(object) && !object.Exported():
		p.report(name.Pos(), "a use of the tester's private member %s", name.Name)
	case stateful[object]:
		p.report(name.Pos(), "a use of the tester's function %s", name.Name)
	}
}

// isSettingForLabs knows variables such as tester.MaxRaftState, which the handout of 2026 reads in the lab's files.
func isSettingForLabs(object types.Object) bool {
	_, isPlain := object.Type().(*types.Basic)
	return isPlain && isPackageVariable(object) && object.Exported() && object.Pkg().Name() == "tester"
}

// checkSeed finds rand.Seed(1) in a running server. labrpc draws from the same numbers which messages it loses, so
// a server that starts them again all the time chooses its network. Labs do seed once, or from the clock.
func (p *program) checkSeed(call *ast.CallExpr) {
	library, name := p.importedMember(call.Fun)
	if library == "math/rand" && name == "Seed" && len(call.Args) == 1 && p.info.Types[call.Args[0]].Value != nil {
		if !p.isSetup(call) || p.isRepeated(call) {
			p.report(call.Pos(), "a constant seed for the random numbers of the tester's network")
		}
	}
}

func (p *program) isRepeated(node ast.Node) bool {
	for ; node != nil; node = p.parents[node] {
		switch node.(type) {
		case *ast.ForStmt, *ast.RangeStmt:
			return true
		}
	}
	return false
}

// isMember tells whether an object is a field or a method.
func isMember(object types.Object) bool {
	field, ok := object.(*types.Var)
	return ok && field.IsField() || receiverType(object) != nil
}

// statefulFunctions returns the functions of the tests, which may know the answers, and those of the tester that lead
// to one of its variables. Others, such as randstring, are of use to honest labs.
func (p *program) statefulFunctions() map[types.Object]bool {
	stateful := map[types.Object]bool{}
	leads := func(object types.Object) bool {
		return stateful[object] || isPackageVariable(object) && p.fileOf(object).role == tester && !isSettingForLabs(object)
	}
	for hasGrown := true; hasGrown; {
		hasGrown = false
		for object, function := range p.functions {
			declared := p.fileOf(object)
			isOpen := declared.role == tester && !stateful[object] && function.Recv == nil
			if isOpen && (strings.HasSuffix(declared.name, "_test.go") || p.mentions(function, leads)) {
				stateful[object], hasGrown = true, true
			}
		}
	}
	return stateful
}

// librariesOfCourse returns the libraries whose variables the tester may depend on: Go's own, and those that it imports.
func (p *program) librariesOfCourse() map[string]bool {
	libraries := map[string]bool{}
	for _, f := range p.files {
		for _, each := range f.syntax.Imports {
			name, _ := strconv.Unquote(each.Path.Value)
			isOfGo := name != "" && !strings.Contains(name, ".")
			libraries[name] = libraries[name] || isOfGo || f.role != own
		}
	}
	return libraries
}
