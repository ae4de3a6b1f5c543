package architecture

import (
	"go/ast"
	"go/token"
	"go/types"
)

// checkTasks keeps blocking visible. A function that may block takes a *task.Task as its first
// parameter, passes on only that task, and does not block in a deferred call.
func (r *report) checkTasks(u *unit) {
	pkgName, _ := u.coreName()
	for _, file := range u.files {
		var deferred []span
		ast.Inspect(file, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.FuncType:
				r.checkTaskFirst(u, n)
			case *ast.DeferStmt:
				if pkgName != taskPackage {
					deferred = append(deferred, span{n.Pos(), n.End()})
					r.checkDeferred(u, n)
				}
			case *ast.FuncLit:
				if pkgName != taskPackage && !inside(n, deferred) {
					r.checkCapture(u, n)
				}
			}
			return true
		})
	}
}

type span struct{ from, to token.Pos }

func inside(n ast.Node, spans []span) bool {
	for _, s := range spans {
		if s.from <= n.Pos() && n.Pos() < s.to {
			return true
		}
	}
	return false
}

// checkTaskFirst checks one signature, of a function, method, literal, interface method or function
// type.
func (r *report) checkTaskFirst(u *unit, signature *ast.FuncType) {
	index := 0
	for _, field := range signature.Params.List {
		t := u.info.TypeOf(field.Type)
		if dots, ok := field.Type.(*ast.Ellipsis); ok {
			t = u.info.TypeOf(dots.Elt)
			index++ // a variadic parameter does not count as first
		}
		if isTask(t) && (index > 0 || len(field.Names) > 1) {
			r.add(r.position(u.fset.Position(field.Pos())), "*task.Task must be the first parameter, and the only task: "+
				"a function that may wait takes t *task.Task first")
			return
		}
		index += max(1, len(field.Names))
	}
}

// checkDeferred reports tasks used in a deferred call, including its arguments and the body of its
// literal.
func (r *report) checkDeferred(u *unit, n *ast.DeferStmt) {
	for _, id := range tasksUsed(u, n) {
		r.add(r.position(u.fset.Position(id.Pos())), "task %s in a deferred call: deferred functions never wait, they run "+
			"while a task is being killed too", id.Name)
	}
}

// checkCapture reports function literals that capture the enclosing function's task. A literal may
// run after that function has returned, in another task.
func (r *report) checkCapture(u *unit, literal *ast.FuncLit) {
	for _, id := range tasksUsed(u, literal.Body) {
		if o := u.info.Uses[id]; literal.Pos() <= o.Pos() && o.Pos() < literal.End() {
			continue // declared in this literal or a nested one
		}
		at := r.position(u.fset.Position(id.Pos()))
		if r.waived("task", at) || r.waived("task", r.position(u.fset.Position(literal.Pos()))) {
			continue
		}
		r.add(at, "task %s is captured from the enclosing function: give the literal its own t *task.Task as first parameter, "+
			"or say //core:task and why", id.Name)
	}
}

func tasksUsed(u *unit, n ast.Node) []*ast.Ident {
	var found []*ast.Ident
	ast.Inspect(n, func(n ast.Node) bool {
		if id, ok := n.(*ast.Ident); ok {
			if v, ok := u.info.Uses[id].(*types.Var); ok && isTask(v.Type()) {
				found = append(found, id)
			}
		}
		return true
	})
	return found
}

func isTask(t types.Type) bool {
	if t == nil {
		return false
	}
	pointer, ok := types.Unalias(t).(*types.Pointer)
	if !ok {
		return false
	}
	named, ok := types.Unalias(pointer.Elem()).(*types.Named)
	if !ok {
		return false
	}
	o := named.Obj()
	return o.Name() == "Task" && o.Pkg() != nil && o.Pkg().Path() == module+"/core/"+taskPackage
}
