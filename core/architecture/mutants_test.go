package architecture

import (
	"go/ast"
	"go/token"
	"path"
	"strconv"
)

const mutantPackage = module + "/core/mutant"

// checkMutants requires each mutant to be a statement of its own, so that deleting the statement
// leaves the correct code:
//
//	if mutant.On(mutant.X) { ... }
//	if mutant.On(mutant.X) && more { ... }
//
// The check is syntactic, so it also covers the packages that are not type-checked.
func (r *report) checkMutants(u *unit) {
	for _, file := range u.files {
		for _, spec := range file.Imports {
			if imported, _ := strconv.Unquote(spec.Path.Value); imported != mutantPackage {
				continue
			}
			switch {
			case spec.Name == nil:
				r.checkMutantUses(u, file, path.Base(mutantPackage))
			case spec.Name.Name == ".":
				r.add(r.position(u.fset.Position(spec.Pos())), "dot import of core/mutant: it hides mutants from this check")
			default:
				r.checkMutantUses(u, file, spec.Name.Name)
			}
		}
	}
}

// checkMutantUses checks one file, which imports core/mutant under the name pkg.
func (r *report) checkMutantUses(u *unit, file *ast.File, pkg string) {
	elseBranches, guards := map[ast.Stmt]bool{}, map[ast.Expr]bool{}
	ast.Inspect(file, func(n ast.Node) bool { // visits a statement before its condition and branches
		switch n := n.(type) {
		case *ast.IfStmt:
			if n.Else != nil {
				elseBranches[n.Else] = true
			}
			if n.Init != nil || n.Else != nil || elseBranches[n] {
				break
			}
			call, ok := firstConjunct(n.Cond).(*ast.CallExpr)
			if ok && len(call.Args) == 1 && selectedName(call.Args[0], pkg) != "" {
				guards[call.Fun] = true
			}
		case *ast.SelectorExpr:
			at := r.position(u.fset.Position(n.Pos()))
			if selectedName(n, pkg) == "On" && !guards[n] {
				r.add(at, "mutant.On is not a statement of its own: %s", mutantHint)
			}
		}
		return true
	})
}

const mutantHint = "write if mutant.On(mutant.X) { ... } or if mutant.On(mutant.X) && more { ... }, " +
	"without else or an init statement, so that deleting it leaves the correct code"

// firstConjunct returns a for a && b && c, and any other expression unchanged.
func firstConjunct(e ast.Expr) ast.Expr {
	for {
		and, ok := e.(*ast.BinaryExpr)
		if !ok || and.Op != token.LAND {
			return e
		}
		e = and.X
	}
}

// selectedName returns Name if the expression is pkg.Name, and "" otherwise.
func selectedName(e ast.Expr, pkg string) string {
	if selector, ok := e.(*ast.SelectorExpr); ok {
		if id, ok := selector.X.(*ast.Ident); ok && id.Name == pkg {
			return selector.Sel.Name
		}
	}
	return ""
}
