package architecture

import (
	"go/ast"
	"go/types"
	"slices"
)

// checkErrorTexts bans searches in the text of an error, whose outcome a rewording would change.
func (r *report) checkErrorTexts(u *unit) {
	calleeOf := func(e ast.Node) *types.Func {
		if call, ok := e.(*ast.CallExpr); ok {
			if selector, ok := call.Fun.(*ast.SelectorExpr); ok {
				f, _ := u.info.Uses[selector.Sel].(*types.Func)
				return f
			}
		}
		return nil
	}
	isErrorText := func(e ast.Expr) bool {
		f := calleeOf(e)
		return f != nil && f.FullName() == "(error).Error"
	}
	for _, file := range u.files {
		for n := range ast.Preorder(file) {
			f := calleeOf(n)
			isOfStrings := f != nil && f.Pkg() != nil && f.Pkg().Path() == "strings"
			if isOfStrings && slices.ContainsFunc(n.(*ast.CallExpr).Args, isErrorText) {
				r.add(r.position(u.fset.Position(n.Pos())), "searches the text of an error: use errors.Is or errors.As")
			}
		}
	}
}
