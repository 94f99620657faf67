package main

// What is different if the packages are those of a service above Raft. Its recorder wants no operands, but has to know
// which field an expression reads, also through a variable:
//
//	shard.State       (*raftkit.Read(_t, &shard.State))
//	latest[clerk]     raftkit.Map(_t, latest)[raftkit.Key(_t, clerk)]

import (
	"go/ast"
	"go/token"
	"go/types"
	"regexp"
	"slices"
)

// The course's testers use these names, so a lab cannot change them.
var (
	serviceStructs = []string{"KVServer", "RaftKV", "RSM", "ShardCtrler", "ShardMaster", "ShardKV"}
	startFunctions = regexp.MustCompile(`^(Start\w*Server\w*|MakeRSM)$`)
)

func (r *rewriter) isServer(t types.Type) bool {
	if !r.isService {
		return t == r.server
	}
	named, ok := t.(*types.Named)
	return ok && slices.Contains(serviceStructs, named.Obj().Name())
}

// startsService tells whether this is the body of a function by which the tester starts a server.
func (r *rewriter) startsService(body *ast.BlockStmt) bool {
	return r.isService && slices.ContainsFunc(r.file.syntax.Decls, func(each ast.Decl) bool {
		function, ok := each.(*ast.FuncDecl)
		return ok && function.Body == body && function.Recv == nil && startFunctions.MatchString(function.Name.Name)
	})
}

// reads records the fields and the elements that a node reads.
func (r *rewriter) reads(node ast.Node) {
	ast.Inspect(node, func(node ast.Node) bool {
		if e, ok := node.(ast.Expr); ok && r.info.Types[e].Value != nil {
			return false // the length of an array must stay a constant
		}
		switch node := node.(type) {
		case *ast.FuncLit, *ast.IncDecStmt:
			return false
		case *ast.UnaryExpr:
			return node.Op != token.AND
		case *ast.AssignStmt:
			r.readsAll(node.Rhs)
			return false
		case *ast.CallExpr:
			if !r.isPrint(node) {
				r.readsAll(node.Args)
			}
			return false
		case *ast.SelectorExpr:
			return !r.readsVariable(node)
		case *ast.IndexExpr:
			return !r.readsVariable(node) && !r.readsKey(node)
		}
		return true
	})
}

func (r *rewriter) readsAll(values []ast.Expr) {
	for _, each := range values {
		r.reads(each)
	}
}

func (r *rewriter) readsVariable(e ast.Expr) bool {
	if !r.info.Types[e].Addressable() {
		return false
	}
	r.insert(e.Pos(), "(*raftkit.Read(_t, &")
	r.insert(e.End(), "))")
	return true
}

func (r *rewriter) readsKey(e *ast.IndexExpr) bool {
	if _, isMap := r.typeOf(e.X).Underlying().(*types.Map); !isMap || !r.hasOwnType(e.Index) {
		return false
	}
	r.insert(e.X.Pos(), "raftkit.Map(_t, ")
	r.insert(e.X.End(), ")")
	r.insert(e.Index.Pos(), "raftkit.Key(_t, ")
	r.insert(e.Index.End(), ")")
	return true
}

var printName = regexp.MustCompile(`(?i)print|debug|^(log|info|warn|trace)f?$`)

// isPrint tells a call such as DPrintf("%v", kv.shards) by its name. No answer depends on what it reads.
func (r *rewriter) isPrint(call *ast.CallExpr) bool {
	callee := lastName(call.Fun)
	return callee != nil && printName.MatchString(callee.Name)
}

// leavesServiceAlone tells whether a call into another package cannot change a recorded field, as kv.mu.Unlock() and
// atomic.LoadInt32(&kv.dead) cannot. A service has too much data for a look after each of these.
func (r *rewriter) leavesServiceAlone(call *ast.CallExpr) bool {
	method, isSelected := call.Fun.(*ast.SelectorExpr)
	isHandedOn := isSelected && slices.Contains([]string{"Start", "Snapshot", "Register"}, method.Sel.Name)
	return r.isService && (len(call.Args) == 0 || isHandedOn || r.isPrint(call))
}
