package main

import (
	"fmt"
	"go/ast"
	"go/token"
	"slices"
	"strings"
)

// A label holds only in its own function, and not in the function literals there.
type label struct {
	function ast.Node
	name     string
}

type jump struct {
	keyword token.Token
	target  label
}

// labelAt returns the label that a name stands for. Inner functions come after their outer ones.
func labelAt(name *ast.Ident, functions []ast.Node) label {
	for i := len(functions) - 1; i >= 0 && name != nil; i-- {
		if functions[i].Pos() <= name.Pos() && name.Pos() < functions[i].End() {
			return label{functions[i], name.Name}
		}
	}
	return label{}
}

// bodies lists the names, statements, assignments, loops and paths of a file that has no syntax error.
func (f *file) bodies(syntax *ast.File) {
	roles := map[ast.Node]string{} // a node gives them to its children, which are visited later
	labels, above, jumps := map[ast.Node]*ast.Ident{}, map[label]bool{}, map[jump]bool{}
	var functions []ast.Node
	hasElse := map[ast.Node]bool{}
	var loops []*ast.ForStmt
	var lastSelect ast.Node
	var visit func(ast.Node) bool
	visit = func(node ast.Node) bool {
		switch node := node.(type) {
		case *ast.Ident, *ast.SelectorExpr:
			name, base := chain(node.(ast.Expr))
			start := node.Pos()
			if base != nil {
				ast.Inspect(base, visit)
				start = base.End()
			}
			f.add("names", f.at(start), f.at(node.End()), name, roles[node], f.passedTo[f.at(start)])
			return false
		case *ast.DeferStmt:
			roles[node.Call.Fun] = "defer"
		case *ast.CallExpr:
			if roles[node.Fun] == "" {
				roles[node.Fun] = "call"
			}
			if len(node.Args) > 0 {
				f.passedTo[f.at(node.Args[0].Pos())] = dotted(node.Fun)
			}
			if method, ok := node.Fun.(*ast.SelectorExpr); ok && method.Sel.Name == "Call" && len(node.Args) == 1 {
				f.add("reflective_calls", f.at(method.Pos()), f.at(method.End()))
			}
		case *ast.SelectStmt:
			lastSelect = node
		case *ast.SendStmt:
			start := node.Pos()
			if lastSelect != nil && start <= lastSelect.End() {
				start = lastSelect.Pos()
			}
			if value, ok := node.Value.(*ast.Ident); ok {
				f.add("sends", f.at(start), value.Name)
			}
		case *ast.StarExpr:
			if call, ok := node.X.(*ast.CallExpr); ok {
				roles[call.Fun] = "copy"
			}
		case *ast.IncDecStmt:
			roles[variable(node.X)] = "change"
		case *ast.AssignStmt:
			for _, target := range node.Lhs {
				if roles[variable(target)] = "change"; node.Tok == token.ASSIGN || node.Tok == token.DEFINE {
					roles[target] = "set"
				}
			}
			if receive, ok := node.Rhs[0].(*ast.UnaryExpr); ok && receive.Op == token.ARROW && len(node.Lhs) > len(node.Rhs) {
				roles[receive.X] = "drain"
			}
			if len(node.Lhs) == 1 && roles[node] != "case" {
				f.assignment(node, node.Lhs[0], node.Tok.String(), node.Rhs[0])
			}
		case *ast.KeyValueExpr:
			f.assignment(node, node.Key, ":", node.Value)
		case *ast.RangeStmt:
			roles[node.Key], roles[node.Value], roles[node.X] = "set", "set", "drain"
			f.lists["range_bodies"] = append(f.lists["range_bodies"], f.at(node.Body.Lbrace+1))
		case *ast.ForStmt:
			loops = append(loops, node)
		case *ast.LabeledStmt:
			labels[node.Stmt], above[labelAt(node.Label, functions)] = node.Label, true
		case *ast.BranchStmt:
			jumps[jump{node.Tok, labelAt(node.Label, functions)}] = true
			if node.Tok == token.GOTO && above[labelAt(node.Label, functions)] {
				f.lists["backward_gotos"] = append(f.lists["backward_gotos"], f.at(node.Pos()))
			}
			f.add("flow", f.at(node.Pos()), node.Tok.String())
		case *ast.ReturnStmt:
			f.add("flow", f.at(node.Pos()), "return")
		case *ast.CommClause:
			roles[node.Comm] = "case"
			f.add("flow", f.at(node.Pos()), "case")
			f.statement(node, node, node.Colon+1)
			f.statements(node, node.Body...)
		case *ast.CaseClause:
			f.add("flow", f.at(node.Pos()), "case")
			f.statements(node, node.Body...)
		case *ast.FuncDecl:
			functions = append(functions, node)
		case *ast.FuncLit:
			functions = append(functions, node)
			if roles[node.Body] = "func"; roles[node] == "defer" {
				roles[node.Body] = "defer func"
			}
		case *ast.IfStmt:
			roles[node.Body], roles[node.Else], hasElse[node.Body] = roles[node], "else", node.Else != nil
			if next, ok := node.Else.(*ast.IfStmt); ok {
				f.statements(node, next)
			}
		case *ast.BlockStmt:
			f.statements(node, node.List...)
			if f.add("flow", f.at(node.Lbrace), roles[node]); !hasElse[node] {
				f.add("flow", f.at(node.Rbrace), "end")
			}
		}
		return true
	}
	for _, each := range syntax.Decls {
		ast.Inspect(each, visit)
	}
	for _, loop := range loops {
		start, own := loop.Pos(), labelAt(labels[loop], functions)
		isNamed := own.name != "" && (jumps[jump{token.BREAK, own}] || jumps[jump{token.CONTINUE, own}])
		if isNamed {
			start = labels[loop].Pos()
		}
		if !counts(loop) {
			header := append(append(words(loop.Init), words(loop.Cond)...), words(loop.Post)...)
			f.add("open_loops", f.at(start), f.at(loop.Body.Lbrace+1), f.at(loop.End()), isNamed && jumps[jump{token.GOTO, own}],
				slices.ContainsFunc(header, compares), slices.Contains(header, "atomic"))
		}
	}
}

// statements lists those of a block or a case, without the ones that do nothing themselves.
func (f *file) statements(parent ast.Node, list ...ast.Stmt) {
	for _, each := range list {
		inner := each
		if labeled, ok := each.(*ast.LabeledStmt); ok {
			inner = labeled.Stmt
		}
		switch each.(type) {
		case *ast.CaseClause, *ast.CommClause, *ast.BlockStmt, *ast.EmptyStmt:
			continue
		}
		body := token.NoPos
		switch loop := inner.(type) {
		case *ast.ForStmt:
			body = loop.Body.Lbrace + 1
		case *ast.RangeStmt:
			body = loop.Body.Lbrace + 1
		}
		f.statement(each, parent, body)
	}
}

func (f *file) statement(node, parent ast.Node, body token.Pos) {
	kind := func(of ast.Node) string { return strings.TrimPrefix(fmt.Sprintf("%T", of), "*ast.") }
	f.add("statements", f.at(node.Pos()), f.at(node.End()), f.line(node.Pos()), f.line(node.End()), kind(node), kind(parent), f.at(body))
}

func (f *file) assignment(whole ast.Node, target ast.Expr, operator string, value ast.Expr) {
	given := dotted(value)
	if receive, ok := value.(*ast.UnaryExpr); ok && receive.Op == token.ARROW {
		given = "<-" + dotted(receive.X)
	}
	f.add("assignments", f.at(whole.Pos()), f.at(whole.End()), dotted(target), operator, given)
}

// chain returns the name at the end of an expression, and what stands before it: .mu.Lock and peers[i].
func chain(expression ast.Expr) (string, ast.Expr) {
	var parts []string
	for selector, ok := expression.(*ast.SelectorExpr); ok; selector, ok = expression.(*ast.SelectorExpr) {
		parts, expression = append(parts, selector.Sel.Name), selector.X
	}
	if word, ok := expression.(*ast.Ident); ok && word != nil {
		parts, expression = append(parts, word.Name), nil
	} else {
		parts = append(parts, "")
	}
	slices.Reverse(parts)
	return strings.Join(parts, "."), expression
}

func dotted(expression ast.Expr) string {
	name, _ := chain(expression)
	return name
}

// variable returns rf.log for rf.log[i].Term.
func variable(target ast.Expr) ast.Expr {
	switch _, base := chain(target); base := base.(type) {
	case *ast.IndexExpr:
		return variable(base.X)
	case *ast.StarExpr:
		return variable(base.X)
	case *ast.ParenExpr:
		return variable(base.X)
	}
	return target
}

// counts tells whether a loop steps a variable, and compares it with a bound.
func counts(loop *ast.ForStmt) bool {
	_, steps := loop.Post.(*ast.IncDecStmt)
	if post, ok := loop.Post.(*ast.AssignStmt); ok {
		steps = post.Tok == token.ADD_ASSIGN || post.Tok == token.SUB_ASSIGN
	}
	return steps && slices.ContainsFunc(words(loop.Cond), compares)
}

func compares(word string) bool { return strings.ContainsAny(word, "<>") }

// words returns the names and binary operators that stand outside of all brackets.
func words(part ast.Node) (found []string) {
	var visit func(ast.Node) bool
	visit = func(node ast.Node) bool {
		switch node := node.(type) {
		case *ast.Ident:
			found = append(found, node.Name)
		case *ast.BinaryExpr:
			found = append(found, node.Op.String())
		case *ast.AssignStmt:
			found = append(found, node.Tok.String())
		case *ast.CallExpr:
			ast.Inspect(node.Fun, visit)
			return false
		case *ast.IndexExpr:
			ast.Inspect(node.X, visit)
			return false
		case *ast.ParenExpr, *ast.FuncLit, *ast.CompositeLit:
			return false
		}
		return true
	}
	if part != nil {
		ast.Inspect(part, visit)
	}
	return found
}
