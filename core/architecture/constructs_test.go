package architecture

import (
	"go/ast"
	"go/token"
	"go/types"
	"regexp"
	"slices"
	"strings"
)

// checkConstructs forbids language constructs that make execution depend on anything but the seed.
func (r *report) checkConstructs(u *unit) {
	pkgName, _ := u.coreName()
	for _, file := range u.files {
		ast.Inspect(file, func(n ast.Node) bool {
			if n == nil {
				return false
			}
			if message := forbiddenSyntax(u, n); message != "" {
				r.add(r.position(u.fset.Position(n.Pos())), "%s", message)
			}
			r.checkOptionalInterfaces(u, n)
			if id, ok := n.(*ast.Ident); ok {
				r.checkName(u, pkgName, id)
			}
			return true
		})
	}
}

func forbiddenSyntax(u *unit, n ast.Node) string {
	switch n := n.(type) {
	case *ast.GoStmt:
		return "go statement: core runs on one loop; start a task"
	case *ast.ChanType:
		return "channel: core runs on one loop; wait with the primitives of core/task"
	case *ast.SendStmt:
		return "channel send: core runs on one loop; complete a task.Pending"
	case *ast.SelectStmt:
		return "select: core runs on one loop; wait with the primitives of core/task"
	case *ast.UnaryExpr:
		if n.Op == token.ARROW {
			return "channel receive: core runs on one loop; wait for a task.Pending"
		}
	case *ast.RangeStmt:
		if anyOf(u.info.TypeOf(n.X), func(t types.Type) bool { _, is := t.(*types.Chan); return is }) {
			return "range over a channel: core runs on one loop; wait for a task.Pending"
		}
	case *ast.FuncDecl:
		if n.Recv == nil && n.Name.Name == "init" {
			return "func init: nothing may run before the loop starts; use a literal or a constructor"
		}
	case *ast.BasicLit:
		if n.Kind == token.STRING && pointerVerb.MatchString(strings.ReplaceAll(n.Value, "%%", "")) {
			return "%p prints an address, which differs from run to run: print an id"
		}
	}
	return ""
}

var pointerVerb = regexp.MustCompile(`%[-+# 0]*[0-9]*p`)

// anyOf reports whether the predicate holds for a type or, for a type parameter, for any type in
// its constraint.
func anyOf(t types.Type, is func(types.Type) bool) bool {
	if t == nil {
		return false
	}
	set, ok := t.Underlying().(*types.Interface)
	if !ok {
		return is(t.Underlying())
	}
	if _, ok := types.Unalias(t).(*types.TypeParam); !ok {
		return false
	}
	for embedded := range set.EmbeddedTypes() {
		if union, ok := embedded.(*types.Union); ok {
			for term := range union.Terms() {
				if anyOf(term.Type(), is) {
					return true
				}
			}
		} else if _, nested := embedded.Underlying().(*types.Interface); !nested && is(embedded.Underlying()) {
			return true
		}
	}
	return false
}

// checkName checks uses of restricted builtins, and of packages that core may use only in part.
func (r *report) checkName(u *unit, pkgName string, id *ast.Ident) {
	object := u.info.Uses[id]
	if object == nil {
		return
	}
	at := r.position(u.fset.Position(id.Pos()))
	if builtin, ok := object.(*types.Builtin); ok {
		switch {
		case builtin.Name() == "recover" && pkgName != taskPackage:
			r.add(at, "recover: a panic is a bug and must stop the broker; only core/task recovers")
		case builtin.Name() == "print" || builtin.Name() == "println":
			r.add(at, "%s: core has no terminal; return the text", builtin.Name())
		}
		return
	}
	if object.Pkg() == nil || object.Parent() != object.Pkg().Scope() {
		return // a method, a field or a predeclared name
	}
	path := object.Pkg().Path()
	rule, ok := restrictedNames[path]
	if !ok {
		return
	}
	if rule.allow != nil && !slices.Contains(rule.allow, object.Name()) || slices.Contains(rule.deny, object.Name()) {
		r.add(at, "%s.%s: %s", path, object.Name(), rule.hint)
	}
}

// checkMaps forbids iterating over a map in its random order.
func (r *report) checkMaps(u *unit) {
	for _, file := range u.files {
		sorted := map[*ast.Ident]bool{} // Keys and Values directly inside slices.Sorted
		ast.Inspect(file, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.RangeStmt:
				isMap := anyOf(u.info.TypeOf(n.X), func(t types.Type) bool { _, is := t.(*types.Map); return is })
				at := r.position(u.fset.Position(n.Pos()))
				if isMap && !r.waived("unordered", at) {
					r.add(at, "range over a map: its order is random; use core/ordered or slices.Sorted(maps.Keys(m)), or say "+
						"//core:unordered and why")
				}
			case *ast.CallExpr:
				if id := callee(n); isStd(u, id, "slices", "Sorted") {
					if inside, ok := n.Args[0].(*ast.CallExpr); ok {
						sorted[callee(inside)] = true
					}
				}
			case *ast.Ident:
				r.checkMapName(u, n, sorted)
			}
			return true
		})
	}
}

func (r *report) checkMapName(u *unit, id *ast.Ident, sorted map[*ast.Ident]bool) {
	keys := isStd(u, id, "maps", "Keys", "Values")
	if !keys && !isStd(u, id, "maps", "All", "DeleteFunc", "EqualFunc") || keys && sorted[id] {
		return
	}
	if at := r.position(u.fset.Position(id.Pos())); !r.waived("unordered", at) {
		r.add(at, "maps.%s: its order is random; use core/ordered or slices.Sorted(maps.Keys(m)), or say "+
			"//core:unordered and why", id.Name)
	}
}

// callee returns the identifier that a call invokes, or nil.
func callee(call *ast.CallExpr) *ast.Ident {
	fun := ast.Unparen(call.Fun)
	for {
		switch f := fun.(type) {
		case *ast.IndexExpr:
			fun = ast.Unparen(f.X)
		case *ast.IndexListExpr:
			fun = ast.Unparen(f.X)
		case *ast.SelectorExpr:
			return f.Sel
		case *ast.Ident:
			return f
		default:
			return nil
		}
	}
}

// isStd reports whether the identifier refers to one of the given names in the package.
func isStd(u *unit, id *ast.Ident, path string, of ...string) bool {
	if id == nil {
		return false
	}
	o := u.info.Uses[id]
	return o != nil && o.Pkg() != nil && o.Pkg().Path() == path && o.Parent() == o.Pkg().Scope() &&
		slices.Contains(of, o.Name())
}
