package main

import (
	"go/ast"
	"go/token"
	"go/types"
	"regexp"
)

// findSharedVariables finds package variables in which one server can leave its data for another, or for itself after
// a crash. All servers of a test have the same ones:
//
//	var disk = map[int][]byte{}
//	func (rf *Raft) persist()     { disk[rf.me] = rf.encode() }
//	func (rf *Raft) readPersist() { rf.decode(disk[rf.me]) }
//
// Honest labs have package variables, too: loggers, settings, counters for ids, and statistics. So a variable counts only
// if a server's data is stored in it, and if it is read for more than printing.
func (p *program) findSharedVariables() {
	ofServer := p.dataOfServers()
	p.walk(own, func(node ast.Node) {
		if name, ok := node.(*ast.Ident); ok && isPackageVariable(p.info.Defs[name]) {
			variable := p.info.Defs[name]
			s := &sharing{program: p, ofServer: ofServer, variable: variable, followed: map[types.Object]bool{}}
			if s.follow(variable); s.store != nil && s.isRead {
				p.report(s.store.Pos(), "a server's data stored in the package variable %s, which all servers share,", name.Name)
			}
		}
	})
}

// Methods of containers in Go's library, such as sync.Map, and functions of sync/atomic.
var (
	stores = regexp.MustCompile(`^(Store|Swap|CompareAndSwap|LoadOrStore|PushBack|PushFront|Write$)`)
	loads  = regexp.MustCompile(`^(Load|Swap|CompareAndSwap|Range$|Front$|Back$|Bytes$|Read$|Next$)`)
	prints = regexp.MustCompile(`^(F?[pP]rint|Fatal|Panic|Debug|Info|Warn|Error|Trace|Log|Output)`)
)

// A sharing is what is known about one package variable.
type sharing struct {
	*program
	ofServer map[types.Object]bool
	variable types.Object
	followed map[types.Object]bool // the variable, and the variables, fields and functions that may point into it
	store    ast.Node
	isRead   bool
}

func (s *sharing) follow(object types.Object) {
	if object == nil || s.followed[object] {
		return
	}
	s.followed[object] = true
	_, isFunction := object.(*types.Func)
	for _, name := range s.ownUses[object] {
		use := s.expressionOf(name)
		if call, ok := s.parents[use].(*ast.CallExpr); ok && isFunction && call.Fun == use {
			use = call
		}
		// An assignment to an alias itself, such as a field in a literal, lets it point elsewhere, and stores nothing.
		isBare := s.wholeAccess(use) == use
		if object == s.variable || !isBare || !s.isAssigned(use) {
			s.judge(s.wholeAccess(use))
		}
	}
}

func (s *sharing) isAssigned(use ast.Expr) bool {
	pair, ok := s.parents[use].(*ast.KeyValueExpr)
	return ok && pair.Key == use || s.mayChange(use)
}

// judge notes what is done with an expression that is a part of the variable.
func (s *sharing) judge(access ast.Expr) {
	switch parent := s.parents[access].(type) {
	case *ast.IncDecStmt: // a counter
		return
	case *ast.AssignStmt:
		if access.Pos() < parent.TokPos {
			isCounter := parent.Tok != token.ASSIGN && !isText(s.info.TypeOf(access))
			if !isCounter && !s.isSetting(access) {
				s.noteStore(parent)
			}
			return
		}
	case *ast.SendStmt:
		if access == parent.Chan {
			if !s.isOnlyFor(access, isToken) {
				s.noteStore(parent)
			}
			return
		}
	case *ast.UnaryExpr:
		if parent.Op == token.AND {
			s.passOn(parent)
			return
		}
	case *ast.CallExpr:
		if method, ok := access.(*ast.SelectorExpr); ok && access == parent.Fun {
			s.callMethod(method, parent)
			return
		}
	}
	if isReference(s.info.TypeOf(access)) {
		s.passOn(access)
	} else {
		s.noteRead(access)
	}
}

// isSetting tells whether an assignment sets what is the same for all servers, or is of no use to another: a library's
// object, such as a log file, or a number in Make, as in majority = len(peers)/2 + 1.
func (s *sharing) isSetting(target ast.Expr) bool {
	kind := s.info.TypeOf(target)
	if isUnknown(kind) {
		return true
	}
	_, isIndexed := target.(*ast.IndexExpr)
	_, isPlain := kind.Underlying().(*types.Basic)
	return isPlain && !isIndexed && s.isSetup(target)
}

// isOnlyFor tells whether the elements of a channel are of some kind.
func (s *sharing) isOnlyFor(channel ast.Expr, fits func(types.Type) bool) bool {
	if kind := s.info.TypeOf(channel); kind != nil {
		if kind, ok := kind.Underlying().(*types.Chan); ok {
			return fits(kind.Elem())
		}
	}
	return false
}

func (s *sharing) callMethod(method *ast.SelectorExpr, call *ast.CallExpr) {
	if function, ok := s.used(method.Sel).(*types.Func); ok && s.functions[function] != nil {
		s.follow(function.Type().(*types.Signature).Recv())
		return
	}
	s.callLibrary(method.Sel.Name, call)
}

func (s *sharing) callLibrary(name string, call *ast.CallExpr) {
	if stores.MatchString(name) {
		s.noteStore(call)
	}
	if loads.MatchString(name) {
		s.noteRead(call)
	}
}

// passOn follows a pointer, a map or the like into the variable, field or function that gets it.
func (s *sharing) passOn(value ast.Expr) {
	switch parent := s.parents[value].(type) {
	case *ast.AssignStmt:
		s.followPartner(value, parent.Rhs, parent.Lhs)
	case *ast.ValueSpec:
		s.followPartner(value, parent.Values, expressions(parent.Names))
	case *ast.KeyValueExpr:
		s.follow(s.named(parent.Key))
	case *ast.ReturnStmt:
		if function := s.functionAround(parent); function != nil {
			s.follow(s.info.Defs[function.Name])
		}
	case *ast.CallExpr:
		if library, name := s.importedMember(parent.Fun); library == "sync/atomic" {
			s.callLibrary(name, parent)
			return
		}
		if builtIn, ok := s.named(parent.Fun).(*types.Builtin); ok && builtIn.Name() == "copy" && value == parent.Args[0] {
			s.noteStore(parent)
			return
		}
		for i, argument := range parent.Args {
			if argument == value {
				s.follow(s.parameter(parent, i))
			}
		}
	}
	s.noteRead(value)
}

func (s *sharing) followPartner(value ast.Expr, values, targets []ast.Expr) {
	for i, each := range values {
		if each == value && i < len(targets) {
			s.follow(s.named(targets[i]))
		}
	}
}

func (s *sharing) noteStore(statement ast.Node) {
	if s.store == nil && s.mentions(statement, s.isData) {
		s.store = statement
	}
}

// isData leaves out the aliases of the variable: in l.level = 2, nothing of a server is stored.
func (s *sharing) isData(object types.Object) bool { return s.ofServer[object] && !s.followed[object] }

// noteRead counts a value unless it is only printed, compared with nil, or stored back, as in all = append(all, x).
func (s *sharing) noteRead(value ast.Node) {
	for node := value; node != nil; node = s.parents[node] {
		switch node := node.(type) {
		case *ast.ExprStmt:
			call, isCall := node.X.(*ast.CallExpr)
			s.isRead = s.isRead || !isCall || !s.isPrint(call)
			return
		case *ast.AssignStmt:
			isStoredBack := len(node.Lhs) == 1 && s.named(node.Lhs[0]) == s.variable
			s.isRead = s.isRead || !isStoredBack
			return
		case *ast.BinaryExpr:
			if _, isNil := s.named(node.Y).(*types.Nil); isNil && node.X == value {
				return
			}
		case ast.Stmt:
			s.isRead = true
			return
		}
	}
}

// isPrint knows a library's printing functions by their names, and the submission's own by their form: DPrintf(...).
func (s *sharing) isPrint(call *ast.CallExpr) bool {
	if function, ok := s.named(call.Fun).(*types.Func); ok {
		return function.Type().(*types.Signature).Variadic()
	}
	switch called := call.Fun.(type) {
	case *ast.SelectorExpr:
		return prints.MatchString(called.Sel.Name)
	case *ast.Ident:
		return prints.MatchString(called.Name)
	}
	return false
}

// -- The data of servers --

// dataOfServers returns the parameters and local variables that may hold what a server was given or has. They begin at
// the functions that the tester and labrpc call, and spread by assignments and calls.
func (p *program) dataOfServers() map[types.Object]bool {
	found, hasGrown := map[types.Object]bool{}, false
	add := func(object types.Object) {
		if variable, ok := object.(*types.Var); ok && !found[object] && !variable.IsField() && !isPackageVariable(object) {
			found[object], hasGrown = true, true
		}
	}
	spread := func(from ast.Node, to ...types.Object) {
		if p.mentions(from, func(object types.Object) bool { return found[object] }) {
			for _, each := range to {
				add(each)
			}
		}
	}
	for object, function := range p.functions {
		isHandler := function.Recv != nil && object.Exported() && p.ownUses[object] == nil
		if signature, ok := object.Type().(*types.Signature); ok && p.fileOf(object).role == own && (isHandler || p.ofCourse[object]) {
			if signature.Recv() != nil {
				add(signature.Recv())
			}
			for i := 0; i < signature.Params().Len(); i++ {
				add(signature.Params().At(i))
			}
		}
	}
	for hasGrown {
		hasGrown = false
		p.walk(own, func(node ast.Node) {
			switch node := node.(type) {
			case *ast.AssignStmt:
				spread(node, p.allNamed(node.Lhs)...)
			case *ast.ValueSpec:
				spread(node, p.allNamed(expressions(node.Names))...)
			case *ast.RangeStmt:
				spread(node.X, p.named(node.Key), p.named(node.Value))
			case *ast.CallExpr:
				for i, argument := range node.Args {
					spread(argument, p.parameter(node, i))
				}
				p.spreadByMethod(node, spread)
			}
		})
	}
	return found
}

// spreadByMethod lets data go from x in x.f() to the receiver of f, and from e.Encode(data) to the buffer below e.
func (p *program) spreadByMethod(call *ast.CallExpr, spread func(ast.Node, ...types.Object)) {
	method, ok := call.Fun.(*ast.SelectorExpr)
	if !ok {
		return
	}
	if function, ok := p.used(method.Sel).(*types.Func); ok && receiverType(function) != nil {
		spread(method.X, function.Type().(*types.Signature).Recv())
	}
	if method.Sel.Name == "Encode" && p.functionAround(call) != nil {
		ast.Inspect(p.functionAround(call), func(node ast.Node) bool {
			if buffer, ok := node.(*ast.SelectorExpr); ok && buffer.Sel.Name == "Bytes" {
				spread(call, p.named(buffer.X))
			}
			return true
		})
	}
}

// parameter returns the parameter that gets an argument of a call, or nil if the function is a library's.
func (p *program) parameter(call *ast.CallExpr, position int) types.Object {
	kind := p.info.TypeOf(call.Fun)
	if function, ok := p.named(call.Fun).(*types.Func); ok {
		kind = function.Type()
	}
	if signature, ok := kind.(*types.Signature); ok && signature.Params().Len() > 0 {
		return signature.Params().At(min(position, signature.Params().Len()-1))
	}
	return nil
}

func (p *program) allNamed(all []ast.Expr) (objects []types.Object) {
	for _, each := range all {
		objects = append(objects, p.named(each))
	}
	return objects
}

func expressions(names []*ast.Ident) (all []ast.Expr) {
	for _, name := range names {
		all = append(all, name)
	}
	return all
}

// -- Types --

// isUnknown tells whether a type is a library's, or a pointer to one.
func isUnknown(kind types.Type) bool {
	if pointer, ok := kind.(*types.Pointer); ok {
		kind = pointer.Elem()
	}
	return kind == nil || kind.Underlying() == types.Typ[types.Invalid]
}

func isText(kind types.Type) bool { return kind != nil && kind.Underlying() == types.Typ[types.String] }

// isToken tells whether a channel of this type is a semaphore, or the queue of a logger.
func isToken(kind types.Type) bool {
	empty, ok := kind.Underlying().(*types.Struct)
	return ok && empty.NumFields() == 0 || isText(kind)
}

// isReference tells whether a copy of a value of this type may lead to the same memory.
func isReference(kind types.Type) bool {
	if isUnknown(kind) {
		return true
	}
	switch kind.Underlying().(type) {
	case *types.Pointer, *types.Map, *types.Slice, *types.Chan, *types.Interface:
		return true
	}
	return false
}
