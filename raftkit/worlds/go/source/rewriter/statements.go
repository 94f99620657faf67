package main

import (
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"strings"
)

// function instruments a body. The variable _t is the recorder's thread.
func (r *rewriter) function(at place, receiver *ast.FieldList, signature *ast.FuncType, body *ast.BlockStmt) {
	at = place{function: at.function, parent: noSite, branch: true}
	if signature.Results != nil {
		for _, field := range signature.Results.List {
			for i := 0; i < max(len(field.Names), 1); i++ {
				at.results = append(at.results, field.Type)
			}
		}
	}
	server := "nil"
	if receiver != nil && len(receiver.List[0].Names) > 0 {
		if name := receiver.List[0].Names[0]; r.serverIn(name) == name.Name {
			server = name.Name
		}
	}
	r.insert(body.Lbrace+1, "_t := raftkit.Enter(%s); defer _t.Leave(); ", server)
	if r.startsService(body) {
		r.insert(body.Lbrace+1, "_t.Starts(); ")
	}
	r.block(at, body.List)
}

// closures instruments the function literals in a node.
func (r *rewriter) closures(at place, node ast.Node) {
	ast.Inspect(node, func(node ast.Node) bool {
		closure, ok := node.(*ast.FuncLit)
		if ok {
			r.function(at, nil, closure.Type, closure.Body)
		}
		return !ok
	})
}

func (r *rewriter) block(at place, statements []ast.Stmt) {
	for _, each := range statements {
		r.statement(at, each, each.Pos())
	}
}

// statement instruments one. Its start is that of its label, which must stay next to a loop, a switch or a select.
func (r *rewriter) statement(at place, statement ast.Stmt, start token.Pos) {
	if rest := strings.TrimPrefix(r.file.text[offsetAt(statement.Pos()):], "var "); strings.HasPrefix(rest, "raftkit") {
		return // `raftkit gotest` has added it, so that loops take time
	}
	switch s := statement.(type) {
	case *ast.EmptyStmt:
	case *ast.BlockStmt:
		r.block(at, s.List)
	case *ast.LabeledStmt:
		r.statement(at, s.Stmt, s.Pos())
	case *ast.IfStmt:
		r.ifStatement(at, s)
	case *ast.ForStmt:
		r.forStatement(at, s, start)
	case *ast.RangeStmt:
		r.rangeStatement(at, s, start)
	case *ast.SwitchStmt:
		head := r.head(at, plain, start, s, s.Body, s.Init, s.Tag)
		if s.Tag == nil {
			r.conditionCases(at, head, s)
		} else {
			r.value(s.Tag, r.source(s.Tag))
			r.valueCases(at, head, s.Body)
		}
	case *ast.TypeSwitchStmt:
		r.valueCases(at, r.head(at, plain, start, s, s.Body, s.Init, s.Assign), s.Body)
	case *ast.SelectStmt:
		r.head(at, plain, start, s, s.Body)
		r.selectCases(at, s.Body)
	case *ast.ReturnStmt:
		r.returnStatement(at, s)
	case *ast.BranchStmt:
		r.insert(s.Pos(), "_t.Jumps(%d, %t); ", r.site(at, jumps, s.Pos(), s.End()).number, s.Tok == token.BREAK)
	default:
		r.simpleStatement(at, s)
	}
}

func (r *rewriter) simpleStatement(at place, s ast.Stmt) {
	n := r.site(at, plain, s.Pos(), s.End(), s).number
	r.insert(s.Pos(), "_t.At(%d); ", n)
	if declaration, ok := s.(*ast.DeclStmt); !ok || declaration.Decl.(*ast.GenDecl).Tok == token.VAR {
		r.send(s, n)
		r.operands(s)
	}
	switch s := s.(type) {
	case *ast.GoStmt:
		r.insert(s.End(), "; _t.Spawned()")
	case *ast.DeferStmt: // what is deferred later runs earlier
		r.insert(s.End(), "; defer _t.Deferred(%d)", n)
	case *ast.ExprStmt:
		if call, ok := s.X.(*ast.CallExpr); ok && r.isBuiltin(call, "panic") {
			return // it may be the statement that ends a function
		}
	}
	r.insert(s.End(), "; %s.Did(%d)", r.noted("_t", s), n)
}

// head adds the site of a statement with a body, and marks its start. It instruments the given simple statements.
func (r *rewriter) head(at place, kind int, start token.Pos, s ast.Stmt, body *ast.BlockStmt, nodes ...ast.Node) *site {
	head := r.site(at, kind, s.Pos(), body.Lbrace, nodes...)
	r.insert(start, "_t.At(%d); ", head.number)
	for _, node := range nodes {
		if _, ok := node.(ast.Stmt); ok {
			r.operands(node)
		}
	}
	return head
}

// test makes an expression the condition of a site. The thread is an expression that has marked that site.
func (r *rewriter) test(thread string, e ast.Expr) {
	r.insert(e.Pos(), "raftkit.Is(%s, ", thread)
	r.operands(e)
	r.insert(e.End(), ")")
}

func (r *rewriter) ifStatement(at place, s *ast.IfStmt) {
	head := r.head(at, condition, s.Pos(), s, s.Body, s.Init, s.Cond)
	r.test(r.noted(fmt.Sprintf("_t.At(%d)", head.number), s.Init), s.Cond)
	r.block(at.under(head, true), s.Body.List)
	if s.Else != nil {
		r.insert(s.Else.Pos(), "{") // so that a statement may stand before the if of an else-if
		r.statement(at.under(head, false), s.Else, s.Else.Pos())
		r.insert(s.Else.End(), "}")
	}
}

func (r *rewriter) forStatement(at place, s *ast.ForStmt, start token.Pos) {
	if s.Cond != nil {
		head := r.head(at, condition, start, s, s.Body, s.Init, s.Cond, s.Post)
		r.test(r.noted(fmt.Sprintf("_t.At(%d)", head.number), s.Init), s.Cond)
		at = at.under(head, true)
	} else { // a loop that spins is paused here, and not at the last statement of its body
		n := r.head(at, plain, start, s, s.Body, s.Init, s.Post).number
		r.insert(s.Body.Lbrace+1, "%s.Did(%d); ", r.noted(fmt.Sprintf("_t.At(%d)", n), s.Init), n)
	}
	r.block(at, s.Body.List)
}

// rangeStatement makes a condition that is true for each element, and false if no break ends the loop.
func (r *rewriter) rangeStatement(at place, s *ast.RangeStmt, start token.Pos) {
	head := r.head(at, condition, start, s, s.Body, s.X)
	thread := fmt.Sprintf("_t.At(%d)", head.number)
	for _, target := range []ast.Expr{s.Key, s.Value} {
		if target != nil {
			r.assign(head, target, s.X)
			thread = r.note(thread, target)
		}
	}
	r.insert(s.Body.Lbrace+1, "raftkit.Is(%s, true); ", thread)
	r.block(at.under(head, true), s.Body.List)
	r.insert(s.End(), "; _t.RangeEnded(%d)", head.number)
}

// cases adds a site for each case of a switch, as for a chain of else-ifs, and returns the place of the default.
// The numbers of the sites are consecutive.
func (r *rewriter) cases(at place, head *site, body *ast.BlockStmt) (sites map[ast.Stmt]*site, otherwise place) {
	sites = map[ast.Stmt]*site{}
	for _, each := range body.List {
		if clause := each.(*ast.CaseClause); clause.List != nil {
			s := r.site(at, condition, clause.Pos(), clause.Colon)
			s.reads = append(s.reads, head.reads...)
			for _, e := range clause.List {
				r.describe(s, e)
			}
			sites[each], at = s, at.under(s, false)
		}
	}
	return sites, at
}

// conditionCases instruments a switch without a tag.
func (r *rewriter) conditionCases(at place, head *site, s *ast.SwitchStmt) {
	sites, otherwise := r.cases(at, head, s.Body)
	thread := fmt.Sprintf("%s.Did(%d)", r.noted("_t", s.Init), head.number)
	for _, each := range s.Body.List {
		clause, inside := each.(*ast.CaseClause), otherwise
		for _, e := range clause.List {
			r.test(fmt.Sprintf("%s.At(%d)", thread, sites[each].number), e)
			thread, inside = "_t", at.under(sites[each], true)
		}
		r.block(inside, clause.Body)
	}
}

// valueCases instruments a switch on a value or a type. The case that is entered says that the earlier ones were false.
func (r *rewriter) valueCases(at place, head *site, body *ast.BlockStmt) {
	first := len(r.sites)
	sites, otherwise := r.cases(at, head, body)
	chose := func(end int, isTaken bool) string {
		return fmt.Sprintf("_t.Switched(%d, %d, %d, %t); ", head.number, first, end, isTaken)
	}
	for _, each := range body.List {
		if clause := each.(*ast.CaseClause); clause.List == nil {
			r.insert(clause.Colon+1, "%s", chose(first+len(sites), false))
			r.block(otherwise, clause.Body)
		} else {
			r.insert(clause.Colon+1, "%s", chose(sites[each].number+1, true))
			r.block(at.under(sites[each], true), clause.Body)
		}
	}
	if len(sites) > 0 && len(sites) == len(body.List) {
		r.insert(body.Rbrace, "; default: %s", chose(first+len(sites), false))
	}
}

// selectCases records only the case that is taken: the others were not false, they were not ready.
func (r *rewriter) selectCases(at place, body *ast.BlockStmt) {
	for _, each := range body.List {
		clause := each.(*ast.CommClause)
		s := r.site(at, condition, clause.Pos(), clause.Colon, clause.Comm)
		r.send(clause.Comm, s.number)
		r.insert(clause.Colon+1, "raftkit.Is(%s, true); ", r.noted(fmt.Sprintf("_t.Selected(%d)", s.number), clause.Comm))
		r.block(at.under(s, true), clause.Body)
	}
}

// send lets the recorder see the channel of a send statement, which may be the service's.
func (r *rewriter) send(s ast.Stmt, site int) {
	if send, ok := s.(*ast.SendStmt); ok {
		r.insert(send.Chan.Pos(), "raftkit.Sends(_t, %d, ", site)
		r.insert(send.Chan.End(), ")")
	}
}

func (r *rewriter) returnStatement(at place, s *ast.ReturnStmt) {
	thread := fmt.Sprintf("_t.Returns(%d)", r.site(at, returns, s.Pos(), s.End(), s).number)
	isSingle := len(s.Results) == 1 && len(at.results) == 1 && !r.isService
	if isSingle && r.isSmallConstant(s.Results[0]) {
		thread = r.noteAs(thread, s.Results[0], "return")
	}
	r.insert(s.Pos(), "%s; ", thread)
	for _, e := range s.Results {
		switch {
		case isSingle && r.info.Types[e].Value == nil && r.typeOf(at.results[0]) == types.Typ[types.Bool]:
			r.wrap(e, "return") // a comparison is no variable: it has a type only here
		case isSingle:
			r.value(e, "return")
		case len(s.Results) > 1:
			r.value(e, r.source(e))
		default:
			r.operands(e)
		}
	}
}
