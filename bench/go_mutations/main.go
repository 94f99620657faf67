// Command mutations reads a Go file on its standard input, and prints each edit that ../mutations.py may make in it.
package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io"
	"os"
	"regexp"
)

var movedBounds = map[token.Token]string{token.LSS: "<=", token.LEQ: "<", token.GTR: ">=", token.GEQ: ">"}

// neutralClauses can stand in the place of a clause without deciding anything.
var neutralClauses = map[token.Token]string{token.LAND: "true", token.LOR: "false"}

type function struct {
	name         string
	file         *token.File
	ignoredCalls *regexp.Regexp
}

func main() {
	files := token.NewFileSet()
	tree, err := parser.ParseFile(files, "", io.Reader(os.Stdin), 0)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	ignoredCalls := regexp.MustCompile(os.Args[1])
	for _, declaration := range tree.Decls {
		if each, ok := declaration.(*ast.FuncDecl); ok && each.Body != nil {
			ast.Inspect(each.Body, function{each.Name.Name, files.File(tree.Pos()), ignoredCalls}.visit)
		}
	}
}

func (f function) print(kind string, start, end token.Pos, text string) {
	fmt.Printf("%s\t%s\t%d\t%d\t%s\n", f.name, kind, f.file.Offset(start), f.file.Offset(end), text)
}

func (f function) visit(node ast.Node) bool {
	switch node := node.(type) {
	case *ast.BlockStmt:
		f.deleteEach(node.List)
	case *ast.CaseClause:
		f.deleteEach(node.Body)
	case *ast.CommClause:
		f.deleteEach(node.Body)
	case *ast.CallExpr:
		return !f.isIgnored(node)
	case *ast.BinaryExpr:
		f.changeOperation(node)
	}
	return true
}

func (f function) isIgnored(expression ast.Expr) bool {
	if call, ok := expression.(*ast.CallExpr); ok {
		switch called := call.Fun.(type) {
		case *ast.Ident:
			return f.ignoredCalls.MatchString(called.Name)
		case *ast.SelectorExpr:
			return f.ignoredCalls.MatchString(called.Sel.Name)
		}
	}
	return false
}

func (f function) deleteEach(statements []ast.Stmt) {
	for _, statement := range statements {
		if f.canBeForgotten(statement) {
			f.print("statement", statement.Pos(), statement.End(), "")
		}
	}
}

func (f function) canBeForgotten(statement ast.Stmt) bool {
	switch statement := statement.(type) {
	case *ast.ExprStmt:
		return !f.isIgnored(statement.X)
	case *ast.DeferStmt:
		return !f.isIgnored(statement.Call)
	case *ast.AssignStmt:
		return statement.Tok != token.DEFINE
	case *ast.GoStmt, *ast.IncDecStmt, *ast.SendStmt, *ast.BranchStmt, *ast.ReturnStmt:
		return true
	}
	return false
}

func (f function) changeOperation(node *ast.BinaryExpr) {
	if moved, ok := movedBounds[node.Op]; ok {
		f.print("bound", node.OpPos, node.OpPos+token.Pos(len(node.Op.String())), moved)
	}
	number, isNumber := node.Y.(*ast.BasicLit)
	if isNumber && number.Value == "1" && (node.Op == token.ADD || node.Op == token.SUB) {
		f.print("one", node.X.End(), node.End(), "")
	}
	if neutral, ok := neutralClauses[node.Op]; ok {
		f.dropClause(node.Y, node.X.End(), node.End(), neutral)
		// In `a && b && c`, the left side is two clauses, which get their own visit.
		if left, ok := node.X.(*ast.BinaryExpr); !ok || left.Op != node.Op {
			f.dropClause(node.X, node.Pos(), node.Y.Pos(), neutral)
		}
	}
}

// dropClause removes the text of a clause and its operator, unless that would join two lines.
func (f function) dropClause(clause ast.Expr, start, end token.Pos, neutral string) {
	if f.file.Line(start) == f.file.Line(end) {
		f.print("clause", start, end, "")
	} else {
		f.print("clause", clause.Pos(), clause.End(), neutral)
	}
}
