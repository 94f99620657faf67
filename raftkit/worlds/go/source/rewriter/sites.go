package main

import (
	"go/ast"
	"go/token"
	"go/types"
	"slices"
	"strings"
)

const noSite = -1

// The kinds of sites, as in raftkit/invariants/recording/records.py.
const (
	plain = iota
	condition
	returns
	jumps
)

// A place is where a statement stands: in which function, and under which outcome of which condition.
type place struct {
	function string
	results  []ast.Expr // the type of each result of the innermost function
	parent   int
	branch   bool
}

func (p place) under(condition *site, branch bool) place {
	p.parent, p.branch = condition.number, branch
	return p
}

// A site is a statement, or the head of one with a body. Site in raftkit/invariants/recording/records.py explains its fields.
type site struct {
	place
	number, line, lastLine, kind int
	assigns                      row // each is a name, its line, the names that it reads, and whether it is local
	reads, calls                 []string
	syntax                       *tree
	mayWrite                     bool   // the recorder looks at the server's fields after it
	lock                         string // the source text of the lock that it takes
}

// site adds the site from one position to another, which consists of the given nodes. A node may be nil.
func (r *rewriter) site(at place, kind int, from token.Pos, to token.Pos, nodes ...ast.Node) *site {
	s := &site{place: at, number: len(r.sites), line: lineAt(from), lastLine: lineAt(to), kind: kind}
	s.syntax = r.file.outline.statements[from]
	r.sites = append(r.sites, s)
	for _, node := range nodes {
		if node != nil {
			r.describe(s, node)
			r.closures(at, node)
		}
	}
	return s
}

// describe adds what a node reads, calls and assigns.
func (r *rewriter) describe(s *site, node ast.Node) {
	r.names(node, func(name string, isFunction bool) {
		if isFunction {
			s.calls = add(s.calls, name)
		} else {
			s.reads = add(s.reads, name)
		}
	})
	inspect(node, func(node ast.Node) {
		switch node := node.(type) {
		case *ast.AssignStmt:
			for i, target := range node.Lhs {
				values := []ast.Expr{node.Rhs[min(i, len(node.Rhs)-1)]}
				if node.Tok != token.ASSIGN && node.Tok != token.DEFINE {
					values = append(values, target)
				}
				r.assign(s, target, values...)
			}
		case *ast.IncDecStmt:
			r.assign(s, node.X, node.X)
		case *ast.ValueSpec:
			for i, name := range node.Names {
				r.assign(s, name, node.Values[min(i, max(len(node.Values)-1, 0)):min(i+1, len(node.Values))]...)
			}
		case *ast.CompositeLit:
			r.describeLiteral(s, node)
		case *ast.CallExpr:
			r.describeCall(s, node)
		}
	})
}

func (r *rewriter) assign(s *site, target ast.Expr, values ...ast.Expr) {
	name := lastName(target)
	if name != nil && name.Name == "_" {
		return
	}
	_, isVariable := target.(*ast.Ident)
	s.mayWrite = s.mayWrite || !isVariable
	if name != nil {
		s.assigns = append(s.assigns, row{r.key(name), lineAt(target.Pos()), r.allNames(values...), r.isLocal(name)})
	}
}

func (r *rewriter) isLocal(name *ast.Ident) bool {
	variable, ok := r.info.ObjectOf(name).(*types.Var)
	return ok && !variable.IsField() && variable.Parent() != variable.Pkg().Scope()
}

// key returns a name as the lists of a site have it: $term for a variable, so that it is never the field term.
func (r *rewriter) key(name *ast.Ident) string {
	if r.isLocal(name) {
		return "$" + name.Name
	}
	return name.Name
}

// describeLiteral adds the fields of a struct that is built.
func (r *rewriter) describeLiteral(s *site, literal *ast.CompositeLit) {
	fields, isStruct := pointedTo(r.typeOf(literal)).Underlying().(*types.Struct)
	for i, element := range literal.Elts {
		name, value := "", element
		if pair, ok := element.(*ast.KeyValueExpr); ok {
			if key, ok := pair.Key.(*ast.Ident); ok && (isStruct || !r.isKnown(literal)) {
				name, value = key.Name, pair.Value
			}
		} else if isStruct && i < fields.NumFields() {
			name = fields.Field(i).Name()
		}
		if name != "" {
			s.assigns = append(s.assigns, row{name, lineAt(element.Pos()), r.allNames(value), false})
		}
	}
}

// describeCall adds what a call writes or locks. A function of the package has sites of its own for that.
func (r *rewriter) describeCall(s *site, call *ast.CallExpr) {
	callee := lastName(call.Fun)
	if callee == nil || r.info.Types[call.Fun].IsType() {
		return
	}
	method, isSelected := call.Fun.(*ast.SelectorExpr)
	switch object := r.info.Uses[callee].(type) {
	case *types.Builtin:
		if slices.Contains([]string{"copy", "delete", "clear"}, object.Name()) {
			r.assign(s, call.Args[0], call.Args[1:]...)
			s.mayWrite = true
		}
		s.mayWrite = s.mayWrite || object.Name() == "append" // it may overwrite what another slice shares
	case *types.Func: // unless it is a method of an interface, whose body may be elsewhere
		s.mayWrite = s.mayWrite || isSelected && types.IsInterface(r.typeOf(method.X))
	default:
		if isSelected && slices.Contains([]string{"Lock", "RLock", "Wait"}, callee.Name) {
			s.lock = r.source(method.X)
		} else if !isSelected || !slices.Contains([]string{"fmt", "log", "time"}, r.packageOf(method)) {
			s.mayWrite = s.mayWrite || !(r.leavesServiceAlone(call) || r.onlyReads(call))
		}
		if target, values := r.writtenBy(call); target != nil {
			r.assign(s, target, values...)
		}
	}
}

// onlyReads tells whether a call into another package is one of the frequent ones that change no recorded field.
func (r *rewriter) onlyReads(call *ast.CallExpr) bool {
	method, isSelected := call.Fun.(*ast.SelectorExpr)
	if !isSelected {
		return false
	}
	isLoad := r.packageOf(method) == "sync/atomic" && strings.HasPrefix(method.Sel.Name, "Load")
	return isLoad || slices.Contains([]string{"Unlock", "RUnlock", "Broadcast", "Signal", "NewEncoder", "Encode"}, method.Sel.Name)
}

// writtenBy returns what a call into another package writes, and from what: x of d.Decode(&x), atomic.AddInt32(&x, 1)
// or x.Store(1).
func (r *rewriter) writtenBy(call *ast.CallExpr) (target ast.Expr, values []ast.Expr) {
	method, ok := call.Fun.(*ast.SelectorExpr)
	if !ok || len(call.Args) == 0 || r.info.Uses[method.Sel] != nil {
		return nil, nil
	}
	address, isAddress := call.Args[0].(*ast.UnaryExpr)
	isAddress = isAddress && address.Op == token.AND
	switch name := method.Sel.Name; {
	case isAddress && name == "Decode":
		return address.X, []ast.Expr{method.X, &ast.CallExpr{Fun: method.Sel}}
	case isAddress && r.packageOf(method) == "sync/atomic" && len(call.Args) > 1:
		return address.X, call.Args[1:]
	case name == "Store" || name == "Swap" || name == "CompareAndSwap":
		return method.X, call.Args
	}
	return nil, nil
}

// names calls found with each variable, field and function that a node reads, by its last name.
func (r *rewriter) names(node ast.Node, found func(name string, isFunction bool)) {
	skipped, called := map[*ast.Ident]bool{}, map[*ast.Ident]bool{}
	inspect(node, func(node ast.Node) {
		switch node := node.(type) {
		case *ast.AssignStmt:
			for _, target := range node.Lhs {
				skipped[lastName(target)] = node.Tok == token.ASSIGN || node.Tok == token.DEFINE
			}
		case *ast.KeyValueExpr:
			if key, ok := node.Key.(*ast.Ident); ok {
				variable, isVariable := r.info.Uses[key].(*types.Var)
				skipped[key] = !isVariable || variable.IsField()
			}
		case *ast.CallExpr:
			called[lastName(node.Fun)] = true
		case *ast.SelectorExpr:
			if base, ok := node.X.(*ast.Ident); ok {
				skipped[base] = r.packageOf(node) != "" || r.serverIn(base) != ""
			}
			skipped[node.Sel] = skipped[node.Sel] || r.packageOf(node) != "" && !called[node.Sel]
		case *ast.Ident:
			object := r.info.Uses[node]
			_, isFunction := object.(*types.Func)
			_, isVariable := object.(*types.Var)
			_, isType := object.(*types.TypeName)
			_, isDeclared := r.info.Defs[node]
			if !skipped[node] && !isType && !isDeclared && (isFunction || isVariable || object == nil || called[node]) {
				found(r.key(node), isFunction || called[node])
			}
		}
	})
}

func (r *rewriter) allNames(values ...ast.Expr) (names []string) {
	for _, value := range values {
		r.names(value, func(name string, _ bool) { names = add(names, name) })
	}
	return names
}

// packageOf returns the path of the package of which a selector names a member; empty for a field or a method.
func (r *rewriter) packageOf(selector *ast.SelectorExpr) string {
	if base, ok := selector.X.(*ast.Ident); ok {
		if name, ok := r.info.Uses[base].(*types.PkgName); ok {
			return name.Imported().Path()
		} else if r.info.Uses[base] == nil {
			return base.Name // a package whose name is not the end of its path
		}
	}
	return ""
}

func (r *rewriter) typeOf(e ast.Expr) types.Type {
	if known := r.info.TypeOf(e); known != nil {
		return known
	}
	return types.Typ[types.Invalid]
}

func (r *rewriter) isKnown(e ast.Expr) bool {
	return r.typeOf(e).Underlying() != types.Typ[types.Invalid]
}

func pointedTo(t types.Type) types.Type {
	if pointer, ok := t.(*types.Pointer); ok {
		return pointer.Elem()
	}
	return t
}

// lastName returns log for rf.log[i:], and nil for an expression that ends in no name.
func lastName(e ast.Expr) *ast.Ident {
	switch e := e.(type) {
	case *ast.Ident:
		return e
	case *ast.SelectorExpr:
		return e.Sel
	case *ast.IndexExpr:
		return lastName(e.X)
	case *ast.SliceExpr:
		return lastName(e.X)
	case *ast.StarExpr:
		return lastName(e.X)
	case *ast.ParenExpr:
		return lastName(e.X)
	}
	return nil
}

// inspect visits the nodes of a statement, without those of its function literals.
func inspect(node ast.Node, visit func(ast.Node)) {
	ast.Inspect(node, func(node ast.Node) bool {
		_, isClosure := node.(*ast.FuncLit)
		if node != nil && !isClosure {
			visit(node)
		}
		return !isClosure
	})
}

func add(names []string, name string) []string {
	if slices.Contains(names, name) {
		return names
	}
	return append(names, name)
}

func (s *site) row(file string) row {
	return row{file, s.line, s.lastLine, s.function, s.kind, s.parent, s.branch, s.assigns, s.reads, s.calls, s.syntax.row()}
}
