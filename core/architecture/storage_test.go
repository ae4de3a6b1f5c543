package architecture

import (
	"go/ast"
	"go/types"
	"maps"
	"path/filepath"
	"slices"
	"strings"
)

// logMethodsMax bounds the methods of storage.Log.
const logMethodsMax = 149

// checkStorage keeps storage.Log divided into parts, and its version private to the guard.
func (r *report) checkStorage(u *unit) {
	if u.path != module+"/core/storage" {
		return
	}
	methods, onLog := map[string]bool{}, 0
	for _, file := range u.files {
		name := filepath.Base(u.fset.Position(file.Package).Filename)
		for n := range ast.Preorder(file) {
			switch n := n.(type) {
			case *ast.FuncDecl:
				method := storageMethod(u.info.Defs[n.Name])
				if methods[method] = true; strings.HasPrefix(method, "Log.") {
					onLog++
				}
			case *ast.Ident:
				if name != "guard.go" && isLogVersion(u.info.Uses[n]) {
					r.add(r.position(u.fset.Position(n.Pos())), "only guard.go uses a log's version: take a guard and check it")
				}
			}
		}
	}
	at := position{file: "core/storage"}
	if onLog > logMethodsMax {
		r.add(at, "Log has %d methods, and %d is the limit: give the method to the type of its concern", onLog, logMethodsMax)
	}
	// A renamed method would otherwise escape checkRemovals.
	for _, method := range slices.AppendSeq(slices.Clone(unguarded), maps.Keys(removers)) {
		if !methods[method] && method != "Disk.Remove" && method != "File.Truncate" {
			r.add(at, "%s does not exist: update its name in removals_test.go", method)
		}
	}
}

// isLogVersion reports whether o is the version field of storage.Log or storage.guard.
func isLogVersion(o types.Object) bool {
	if o == nil || o.Name() != "version" {
		return false
	}
	return slices.ContainsFunc([]string{"Log", "guard"}, func(name string) bool {
		owner := o.Pkg().Scope().Lookup(name)
		if owner == nil {
			return false
		}
		field, _, _ := types.LookupFieldOrMethod(owner.Type(), true, o.Pkg(), "version")
		return field == o
	})
}
