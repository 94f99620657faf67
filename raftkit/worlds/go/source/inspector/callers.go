package main

import (
	"go/ast"
	"go/constant"
	"go/token"
	"path"
	"regexp"
	"strings"
)

const readsStack = "runtime.Caller runtime.Callers runtime.Stack runtime/debug.Stack runtime/pprof.Lookup"

var word = regexp.MustCompile(`\w*[A-Za-z]\w*`)

// findQuestionsForCaller finds a lab that answers each test, or each of the tester's checks, in its own way:
//
//	if bytes.Contains(debug.Stack(), []byte("checkNoLeader")) { return term, false }
//
// Many labs read the stack, to begin their log lines with a function's name. So the sign is a text that the lab
// compares with something, and that is a part of a name of the tester's, but of none of its own.
func (p *program) findQuestionsForCaller() {
	hasStack := false
	p.walk(own, func(node ast.Node) {
		library, name := p.importedMember(node)
		hasStack = hasStack || isAnyOf(library+"."+name, readsStack)
	})
	if !hasStack {
		return
	}
	testers, owns := p.namesInStacks(tester), p.namesInStacks(own)+p.namesInStacks(given)+" goroutine runtime"
	p.walk(own, func(node ast.Node) {
		expression, _ := node.(ast.Expr)
		value := p.info.Types[expression].Value
		if value == nil || value.Kind() != constant.String {
			return
		}
		for _, each := range word.FindAllString(constant.StringVal(value), 10) {
			isNameOfTest := strings.HasPrefix(each, "Test") && each != "Test"
			isOfTester := len(each) > 1 && strings.Contains(testers, each) && !strings.Contains(owns, each)
			if isOfTester && (isNameOfTest || p.isCompared(expression)) {
				p.report(node.Pos(), "a search of the stack for the tester's %s", each)
			}
		}
	})
}

// namesInStacks returns the names of the files, types and functions with a role, between spaces.
func (p *program) namesInStacks(role string) string {
	var names []string
	p.walk(role, func(node ast.Node) {
		switch node := node.(type) {
		case *ast.File:
			names = append(names, path.Base(positions.File(node.Package).Name()))
		case *ast.TypeSpec:
			names = append(names, node.Name.Name)
		case *ast.FuncDecl:
			names = append(names, node.Name.Name)
		}
	})
	return " " + strings.Join(names, " ")
}

// isCompared tells whether a text is searched for. A stack's names have their package in front, so == finds only a
// text with a dot, and not the "Follower" in role == "Follower".
func (p *program) isCompared(text ast.Expr) bool {
	hasDot := strings.Contains(constant.StringVal(p.info.Types[text].Value), ".")
	for {
		switch parent := p.parents[text].(type) {
		case *ast.BinaryExpr:
			return hasDot && (parent.Op == token.EQL || parent.Op == token.NEQ)
		case *ast.CaseClause:
			return hasDot
		case *ast.CallExpr:
			if p.info.Types[parent.Fun].IsType() { // []byte("one")
				text = parent
				continue
			}
			library, name := p.importedMember(parent.Fun)
			searches := isAnyOf(name, "Contains HasPrefix HasSuffix Index LastIndex Count Cut")
			return library == "regexp" || searches && isAnyOf(library, "strings bytes")
		default:
			return false
		}
	}
}
