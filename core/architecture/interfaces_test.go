package architecture

import (
	"go/ast"
	"go/types"
)

// checkOptionalInterfaces forbids asking a value whether it has a method. Such code still compiles
// when a signature drifts or a wrapper hides the method, and what depends on the method just stops.
func (r *report) checkOptionalInterfaces(u *unit, n ast.Node) {
	var asserted []ast.Expr
	switch n := n.(type) {
	case *ast.TypeAssertExpr:
		asserted = []ast.Expr{n.Type}
	case *ast.TypeSwitchStmt:
		for _, clause := range n.Body.List {
			asserted = append(asserted, clause.(*ast.CaseClause).List...)
		}
	}
	for _, e := range asserted {
		if e != nil && isOptionalInterface(u.info.TypeOf(e)) {
			r.add(r.position(u.fset.Position(e.Pos())), "assertion to an interface: "+
				"add the method to the value's own interface, or pass a typed field of the options")
		}
	}
}

// isOptionalInterface exempts type parameters, which stand for concrete types, and the interfaces of
// core/protocol, whose methods are generated from the definitions of the messages.
func isOptionalInterface(t types.Type) bool {
	switch t := types.Unalias(t).(type) {
	case nil, *types.TypeParam:
		return false
	case *types.Named:
		if pkg := t.Obj().Pkg(); pkg != nil && pkg.Path() == module+"/core/protocol" {
			return false
		}
	}
	return types.IsInterface(t)
}
