package main

// This file makes the trees that raftkit/course/syntax_tree.py describes. The rewriter is built with it, too.

import (
	"go/ast"
	"go/token"
	"strconv"
	"strings"
)

// The forms of a tree, as in Form.
const (
	otherForm = iota
	receiverForm
	variableForm
	nameForm
	constantForm
	textForm
	fieldForm
	indexForm
	sliceForm
	callForm
	buildForm
	pairForm
	operatorForm
	listForm
	functionForm
	definitionForm
	assignForm
	returnForm
	raiseForm
	spawnForm
	deferForm
	sendForm
	selectForm
	caseForm
	loopForm
	rangeForm
	withForm
)

const deepestTree, longestName = 40, 200

type tree struct {
	form      int
	name      string
	line, end int
	parts     []*tree
}

// An outline has the functions, statements and constants of a file whose names the parser has resolved.
type outline struct {
	trees      []*tree
	statements map[token.Pos]*tree
	syntax     *ast.File
	lineOf     func(token.Pos) int
	isServer   func(*ast.Ident) bool
	receiver   *ast.Field // of the function at hand
	depth      int
}

// outlineOf reads a file. isServer tells which variables, besides receivers, stand for the server.
func outlineOf(syntax *ast.File, lineOf func(token.Pos) int, isServer func(*ast.Ident) bool) *outline {
	o := &outline{statements: map[token.Pos]*tree{}, syntax: syntax, lineOf: lineOf, isServer: isServer}
	for _, declaration := range syntax.Decls {
		o.receiver = nil
		switch each := declaration.(type) {
		case *ast.FuncDecl:
			if each.Recv.NumFields() == 1 {
				o.receiver = each.Recv.List[0]
			}
			o.trees = append(o.trees, o.function(each, each.Name.Name, o.receiver, each.Type))
		case *ast.GenDecl:
			o.definitions(each)
		}
		o.bodies(declaration)
	}
	return o
}

func (o *outline) definitions(declaration *ast.GenDecl) {
	for _, each := range declaration.Specs {
		if spec, ok := each.(*ast.ValueSpec); ok && spec.Values != nil {
			for _, name := range spec.Names {
				o.trees = append(o.trees, o.node(definitionForm, name.Name, name))
			}
		}
	}
}

// bodies adds the statements and closures of a declaration.
func (o *outline) bodies(declaration ast.Decl) {
	isStatement, isDeferred := map[ast.Node]bool{}, map[ast.Node]bool{}
	mark := func(statements ...ast.Stmt) {
		for _, each := range statements {
			isStatement[each] = !isLoopTurn(each)
		}
	}
	ast.Inspect(declaration, func(node ast.Node) bool {
		switch node := node.(type) {
		case *ast.BlockStmt:
			mark(node.List...)
			return true
		case *ast.LabeledStmt:
			mark(node.Stmt)
			return true
		case *ast.CaseClause:
			mark(node.Body...)
		case *ast.CommClause:
			mark(node.Body...)
		case *ast.IfStmt:
			mark(node.Else)
		case *ast.DeferStmt: // a deferred closure runs in the thread of its function, so it is a part of that
			isDeferred[node.Call.Fun] = true
		case *ast.FuncLit:
			if !isDeferred[node] {
				o.trees = append(o.trees, o.tree(node))
			}
		}
		if node != nil && isStatement[node] {
			o.statements[node.Pos()] = o.tree(node)
			o.trees = append(o.trees, o.statements[node.Pos()])
		}
		return true
	})
}

// isLoopTurn reports whether loop_turns.py has added a statement, or the block around a loop.
func isLoopTurn(statement ast.Stmt) bool {
	switch s := statement.(type) {
	case *ast.BlockStmt:
		return len(s.List) == 2 && isLoopVariable(s.List[0])
	case *ast.ExprStmt:
		call, isCall := s.X.(*ast.CallExpr)
		if !isCall {
			return false
		}
		method, isMethod := call.Fun.(*ast.SelectorExpr)
		return isMethod && (namedType(method.X) == "raftkitLoop" || namedType(method.X) == "raftkit_timing")
	}
	return isLoopVariable(statement)
}

func isLoopVariable(statement ast.Stmt) bool {
	declaration, isDeclaration := statement.(*ast.DeclStmt)
	if !isDeclaration {
		return false
	}
	for _, spec := range declaration.Decl.(*ast.GenDecl).Specs {
		if value, isValue := spec.(*ast.ValueSpec); isValue && value.Names[0].Name == "raftkitLoop" {
			return true
		}
	}
	return false
}

func (o *outline) function(whole ast.Node, name string, receiver *ast.Field, signature *ast.FuncType) *tree {
	function := o.node(functionForm, name, whole)
	add := func(form int, field *ast.Field) {
		names := field.Names
		if names == nil {
			names = []*ast.Ident{{Name: "_"}}
		}
		for _, each := range names {
			parameter := o.node(form, each.Name, field)
			parameter.parts = []*tree{o.node(nameForm, namedType(field.Type), field)}
			function.parts = append(function.parts, parameter)
		}
	}
	if o.depth+3 > deepestTree {
		return function
	}
	if receiver != nil {
		add(receiverForm, receiver)
	}
	for _, each := range signature.Params.List {
		add(variableForm, each)
	}
	return function
}

// namedType returns Args for *rpc.Args, and nothing for a type such as []Args.
func namedType(kind ast.Expr) string {
	switch kind := kind.(type) {
	case *ast.Ident:
		return kind.Name
	case *ast.SelectorExpr:
		return kind.Sel.Name
	case *ast.StarExpr:
		return namedType(kind.X)
	case *ast.IndexExpr:
		return namedType(kind.X)
	}
	return ""
}

// node makes a tree with the lines of `at`. A part is a node, a list of expressions, a zeroValue, or nil for none.
func (o *outline) node(form int, name string, at ast.Node, parts ...interface{}) *tree {
	name = strings.ToValidUTF8(name[:min(len(name), longestName)], "")
	made := &tree{form: form, name: name, line: o.lineOf(at.Pos()), end: o.lineOf(max(at.Pos(), at.End()-1))}
	if o.depth++; o.depth < deepestTree {
		for _, part := range parts {
			switch part := part.(type) {
			case ast.Node:
				made.parts = append(made.parts, o.tree(part))
			case []ast.Expr:
				made.parts = append(made.parts, o.list(at, part))
			case zeroValue:
				made.parts = append(made.parts, o.node(buildForm, namedType(part.of), at))
			}
		}
	}
	o.depth--
	return made
}

// A zeroValue is what `var x T` assigns.
type zeroValue struct{ of ast.Expr }

func (o *outline) list(at ast.Node, expressions []ast.Expr) *tree {
	if len(expressions) == 1 {
		return o.tree(expressions[0])
	}
	return o.node(listForm, "", at, spread(expressions)...)
}

func spread(expressions []ast.Expr, before ...interface{}) []interface{} {
	for _, each := range expressions {
		before = append(before, each)
	}
	return before
}

func (o *outline) tree(node ast.Node) *tree {
	switch n := node.(type) {
	case *ast.Ident:
		return o.node(o.formOf(n), n.Name, n)
	case *ast.BasicLit:
		if text, err := strconv.Unquote(n.Value); err == nil && n.Kind == token.STRING {
			return o.node(textForm, text, n)
		}
		return o.node(constantForm, n.Value, n)
	case *ast.ParenExpr:
		return o.tree(n.X)
	case *ast.SelectorExpr:
		return o.node(fieldForm, n.Sel.Name, n.Sel, n.X)
	case *ast.IndexExpr:
		return o.node(indexForm, "", n, n.X, n.Index)
	case *ast.SliceExpr:
		return o.node(sliceForm, "", n, n.X, n.Low, n.High, n.Max)
	case *ast.CallExpr:
		if callee, ok := n.Fun.(*ast.Ident); ok && callee.Name == "new" && len(n.Args) == 1 {
			return o.node(buildForm, namedType(n.Args[0]), n)
		}
		return o.node(callForm, "", n, spread(n.Args, n.Fun)...)
	case *ast.CompositeLit:
		return o.node(buildForm, namedType(n.Type), n, spread(n.Elts)...)
	case *ast.KeyValueExpr:
		if key, ok := n.Key.(*ast.Ident); ok {
			return o.node(pairForm, key.Name, n, n.Value)
		}
		return o.node(otherForm, "", n, n.Key, n.Value)
	case *ast.StarExpr: // for its fields and elements, a pointer stands for what it points to
		return o.tree(n.X)
	case *ast.UnaryExpr:
		if number, ok := n.X.(*ast.BasicLit); ok && n.Op == token.SUB {
			return o.node(constantForm, "-"+number.Value, n)
		}
		return o.node(operatorForm, n.Op.String(), n, n.X)
	case *ast.BinaryExpr:
		return o.node(operatorForm, n.Op.String(), n, n.X, n.Y)
	case *ast.TypeAssertExpr:
		return o.node(otherForm, "", n, n.X)
	case *ast.FuncLit:
		return o.function(n, "", nil, n.Type)
	case *ast.ValueSpec:
		names := make([]ast.Expr, len(n.Names))
		for i, name := range n.Names {
			names[i] = name
		}
		if n.Values == nil {
			return o.node(assignForm, "=", n, names, zeroValue{n.Type})
		}
		return o.node(assignForm, "=", n, names, n.Values)
	}
	return o.statement(node)
}

// statement returns the tree of a statement, without its body.
func (o *outline) statement(node ast.Node) *tree {
	switch s := node.(type) {
	case *ast.ExprStmt:
		return o.tree(s.X)
	case *ast.AssignStmt:
		return o.node(assignForm, strings.TrimPrefix(s.Tok.String(), ":"), s, s.Lhs, s.Rhs)
	case *ast.IncDecStmt:
		return o.node(assignForm, s.Tok.String()[1:]+"=", s, s.X, &ast.BasicLit{ValuePos: s.TokPos, Value: "1"})
	case *ast.DeclStmt:
		var specs []interface{}
		for _, each := range s.Decl.(*ast.GenDecl).Specs {
			specs = append(specs, each)
		}
		return o.node(otherForm, "", s, specs...)
	case *ast.ReturnStmt:
		return o.node(returnForm, "", s, spread(s.Results)...)
	case *ast.GoStmt:
		return o.node(spawnForm, "", s, s.Call)
	case *ast.DeferStmt:
		return o.node(deferForm, "", s, s.Call)
	case *ast.SendStmt:
		return o.node(sendForm, "", s, s.Chan, s.Value)
	case *ast.SelectStmt:
		return o.node(selectForm, "", s)
	case *ast.CommClause:
		return o.node(caseForm, "", s, s.Comm)
	case *ast.ForStmt:
		return o.node(loopForm, "", s, s.Init, s.Cond, s.Post)
	case *ast.RangeStmt:
		return o.node(rangeForm, "range", s, s.Key, s.Value, s.X)
	case *ast.IfStmt:
		return o.node(otherForm, "", s, s.Init, s.Cond)
	case *ast.SwitchStmt:
		return o.node(otherForm, "", s, s.Init, s.Tag)
	case *ast.TypeSwitchStmt:
		return o.node(otherForm, "", s, s.Init, s.Assign)
	case *ast.CaseClause:
		return o.node(otherForm, "", s, spread(s.List)...)
	}
	return o.node(otherForm, "", node)
}

func (o *outline) formOf(name *ast.Ident) int {
	object := name.Obj
	switch {
	case object == nil && (name.Name == "true" || name.Name == "false" || name.Name == "nil"):
		return constantForm
	case object == nil || object.Kind != ast.Var || o.syntax.Scope.Lookup(name.Name) == object:
		return nameForm
	case o.receiver != nil && object.Decl == o.receiver || o.isServer(name):
		return receiverForm
	}
	return variableForm
}

func (t *tree) row() row { return row{t.form, t.name, t.line, t.end, rows(t.parts)} }

func rows(trees []*tree) (all row) {
	for _, each := range trees {
		all = append(all, each.row())
	}
	return all
}

// packed returns the outline in MessagePack, so that only those who need it have to decode it.
func (o *outline) packed() []byte { return packed(rows(o.trees)) }
