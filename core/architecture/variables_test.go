package architecture

import (
	"go/ast"
	"go/token"
	"go/types"
)

// checkVariables forbids writes to package variables, which brokers in one process, as in a
// simulated cluster, would share. Writes through a copied pointer, map or slice are not detected,
// and are left to review.
func (r *report) checkVariables(u *unit) {
	declared := declarations(u)
	check := func(e ast.Expr, how string, pos token.Pos) {
		variable := packageVariable(u, e)
		if variable == nil {
			return
		}
		at := r.position(u.fset.Position(pos))
		if r.waived("variable", at) {
			return
		}
		if d, ok := declared[variable]; ok && r.waived("variable", r.position(u.fset.Position(d))) {
			return
		}
		r.add(at, "package variable %s is %s: keep state in a struct, or say //core:variable and why here or where it is "+
			"declared", variable.Name(), how)
	}
	for _, file := range u.files {
		ast.Inspect(file, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.AssignStmt:
				for _, left := range n.Lhs {
					check(left, "written", left.Pos())
				}
			case *ast.IncDecStmt:
				check(n.X, "written", n.Pos())
			case *ast.RangeStmt:
				check(n.Key, "written", n.Pos())
				check(n.Value, "written", n.Pos())
			case *ast.UnaryExpr:
				if n.Op == token.AND {
					check(n.X, "addressed", n.Pos())
				}
			case *ast.SliceExpr:
				if t := u.info.TypeOf(n.X); t != nil {
					if _, array := t.Underlying().(*types.Array); array {
						check(n.X, "addressed", n.Pos())
					}
				}
			case *ast.CallExpr:
				if id := callee(n); id != nil && len(n.Args) > 0 {
					if b, ok := u.info.Uses[id].(*types.Builtin); ok && writes[b.Name()] {
						check(n.Args[0], "written", n.Pos())
					}
				}
			case *ast.SelectorExpr:
				if addressesReceiver(u, n) {
					check(n.X, "addressed", n.Pos())
				}
			}
			return true
		})
	}
}

// writes are the builtins that change their first argument.
var writes = map[string]bool{"clear": true, "copy": true, "delete": true}

// addressesReceiver reports whether v.Method() implicitly takes the address of v.
func addressesReceiver(u *unit, sel *ast.SelectorExpr) bool {
	s := u.info.Selections[sel]
	if s == nil || s.Kind() != types.MethodVal {
		return false
	}
	receiver := s.Obj().(*types.Func).Signature().Recv().Type()
	_, wants := types.Unalias(receiver).(*types.Pointer)
	_, has := types.Unalias(s.Recv()).(*types.Pointer)
	_, abstract := receiver.Underlying().(*types.Interface)
	return wants && !has && !abstract && !s.Indirect()
}

// packageVariable returns the package variable that is reached by writing to e or taking its
// address, or nil.
func packageVariable(u *unit, e ast.Expr) *types.Var {
	for e != nil {
		switch x := e.(type) {
		case *ast.ParenExpr:
			e = x.X
		case *ast.StarExpr:
			e = x.X
		case *ast.IndexExpr:
			e = x.X
		case *ast.SliceExpr:
			e = x.X
		case *ast.SelectorExpr:
			if u.info.Selections[x] == nil { // a qualified identifier
				return packageLevel(u.info.Uses[x.Sel])
			}
			e = x.X
		case *ast.Ident:
			return packageLevel(u.info.Uses[x])
		default:
			return nil
		}
	}
	return nil
}

func packageLevel(o types.Object) *types.Var {
	if v, ok := o.(*types.Var); ok && v.Pkg() != nil && v.Parent() == v.Pkg().Scope() {
		return v
	}
	return nil
}

func declarations(u *unit) map[*types.Var]token.Pos {
	all := map[*types.Var]token.Pos{}
	for id, o := range u.info.Defs {
		if v := packageLevel(o); v != nil {
			all[v] = id.Pos()
		}
	}
	return all
}
