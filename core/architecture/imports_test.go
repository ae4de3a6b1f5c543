package architecture

import (
	"go/ast"
	"path"
	"slices"
	"strconv"
	"strings"
)

// checkImports checks the imports of a package, or of its tests, against the tables.
func (r *report) checkImports(u *unit, tests bool) {
	for _, file := range u.files {
		for _, spec := range file.Imports {
			r.checkImport(u, spec, tests)
		}
	}
	if tests || len(u.files) == 0 {
		return
	}
	at := r.position(u.fset.Position(u.files[0].Package))
	at.line = 0
	at.file = path.Dir(at.file)
	if pkgName, ok := u.coreName(); ok {
		r.checkListedInTables(at, pkgName)
	} else if _, known := top[topLevelDir(u.path)]; !known {
		r.add(at, "%s is not one of the module's top-level names; add it to top in tables_test.go if it must be", u.path)
	}
}

// checkListedInTables checks that a package of core is listed in the tables.
func (r *report) checkListedInTables(at position, pkgName string) {
	_, known := layers[pkgName]
	if known || inner[pkgName] != "" || outside[pkgName] != "" {
		return
	}
	if parent := parentOf(pkgName); parent != "." {
		r.add(at, "core/%s is not in the table of inner packages: add it to inner in tables_test.go, and say why "+
			"core/%s needs it", pkgName, parent)
		return
	}
	r.add(at, "core/%s has no layer: add it to layers in tables_test.go", pkgName)
}

func (r *report) checkImport(u *unit, spec *ast.ImportSpec, tests bool) {
	at := r.position(u.fset.Position(spec.Pos()))
	to, _ := strconv.Unquote(spec.Path.Value)
	mine, ok := relativePath(to)
	if ok {
		if !r.checkTop(u, at, mine, tests) {
			return
		}
	}
	pkgName, inCore := u.coreName()
	if tests || !inCore || outside[pkgName] != "" {
		return
	}
	if ok {
		r.checkLayer(at, pkgName, to)
		return
	}
	r.checkForeign(at, pkgName, to)
}

// topLevelDir returns the top-level directory of one of the module's packages.
func topLevelDir(importPath string) string {
	mine, ok := relativePath(importPath)
	if !ok {
		return ""
	}
	name, _, _ := strings.Cut(mine, "/")
	return name
}

// checkTop checks an import within the module against the rules for top-level directories, and
// reports whether it passed.
func (r *report) checkTop(u *unit, at position, mine string, tests bool) bool {
	from, to := topLevelDir(u.path), topLevelDir(module+"/"+mine)
	self, _ := relativePath(u.path)
	switch {
	case to == "cmd" && from != "cmd":
		r.add(at, "%s imports %s: nothing imports a command", self, mine)
		return false
	case mine == "core/"+suite:
		if !tests || !underAny(self, suiteUsers) {
			r.add(at, "%s imports %s: only tests of %s may", self, mine, strings.Join(suiteUsers, ", "))
			return false
		}
		return true
	case mine == "fuzz/sample" && tests:
		return true
	case from == to && from != "core":
		return true
	}
	if !tests && isInner(mine) && !underAny(self, []string{parentOf(mine), "fuzz"}) {
		r.add(at, "%s imports %s: only core/%s may, since an inner package is private to its parent",
			self, mine, parentOf(strings.TrimPrefix(mine, "core/")))
		return false
	}
	allowed, known := top[from]
	if !known || tests && !slices.Contains(restrictedTests, from) {
		return true // an unknown directory is reported once, by checkImports
	}
	if own, has := top[self]; has {
		from, allowed = self, own
	}
	for _, a := range allowed {
		if all, ok := strings.CutSuffix(a, "/..."); a == mine || ok && under(mine, all) {
			return true
		}
	}
	if len(allowed) == 0 {
		r.add(at, "%s imports %s: %s imports nothing from the module", self, mine, from)
		return false
	}
	r.add(at, "%s imports %s: within the module, %s imports only %s", self, mine, from, strings.Join(allowed, ", "))
	return false
}

// checkLayer enforces the layering: a package of core imports only lower layers.
func (r *report) checkLayer(at position, pkgName, to string) {
	target, ok := coreNameOf(to)
	if !ok {
		return // reported by the top-level check
	}
	if sameLayer[[2]string{pkgName, target}] != "" {
		return
	}
	from, okFrom := layerOf(pkgName)
	layer, okTo := layerOf(target)
	name := strings.TrimSuffix("core/"+pkgName, "/")
	switch {
	case outside[target] != "":
		r.add(at, "%s imports core/%s, which is not part of the broker: %s", name, target, outside[target])
	case !okFrom || !okTo:
		// A package without a layer is reported when it is checked itself.
	case parentOf(target) == pkgName && inner[target] != "":
		// A package may import its own inner packages.
	case isInner("core/"+pkgName) && isInner("core/"+target):
		r.add(at, "%s imports core/%s: inner packages of one parent do not import each other; move the shared code down, "+
			"or add the pair to sameLayer in tables_test.go", name, target)
	case layer == from:
		r.add(at, "%s imports core/%s: both are in layer %d; move the shared code down, or add the pair to sameLayer "+
			"in tables_test.go with a reason", name, target, from)
	case layer > from:
		r.add(at, "%s (layer %d) imports %s (layer %d): a package imports only lower layers",
			name, from, strings.TrimSuffix("core/"+target, "/"), layer)
	}
}

// layerOf returns the layer of a package of core. An inner package has its parent's.
func layerOf(pkgName string) (layer int, ok bool) {
	if layer, ok := layers[pkgName]; ok {
		return layer, true
	}
	first, _, _ := strings.Cut(pkgName, "/")
	layer, ok = layers[first]
	return layer, ok
}

// checkForeign checks imports of the standard library and of other modules against the allowlists.
func (r *report) checkForeign(at position, pkgName, to string) {
	name := strings.TrimSuffix("core/"+pkgName, "/")
	if first, _, _ := strings.Cut(to, "/"); strings.Contains(first, ".") {
		if !slices.Contains(thirdParty, pkgName) {
			r.add(at, "%s imports %s: of core, only core/%s imports other modules",
				name, to, strings.Join(thirdParty, ", core/"))
		}
		return
	}
	allowedIn, listed := stdlib[to]
	if listed && (allowedIn == nil || slices.Contains(allowedIn, pkgName)) {
		return
	}
	if hint := importHint(to); hint != "" {
		r.add(at, "%s imports %s: %s", name, to, hint)
		return
	}
	if listed {
		r.add(at, "%s imports %s: of core, only core/%s may", name, to, strings.Join(allowedIn, ", core/"))
		return
	}
	r.add(at, "%s imports %s: core may not; if it is pure and the same on every machine, add it to stdlib in "+
		"tables_test.go", name, to)
}

func importHint(to string) string {
	for p := to; p != "."; p = path.Dir(p) {
		if hint := importHints[p]; hint != "" {
			return hint
		}
	}
	return ""
}

// isInner reports whether the path is an inner package of core, listed or not.
func isInner(mine string) bool {
	pkgName, ok := strings.CutPrefix(mine, "core/")
	return ok && strings.Contains(strings.TrimPrefix(pkgName, "internal/"), "/") && outside[pkgName] == ""
}

// parentOf returns the package that an inner package belongs to, skipping a directory named
// internal.
func parentOf(inner string) string {
	return path.Clean(strings.TrimSuffix("./"+path.Dir(inner), "/internal"))
}

// under reports whether p is root or below it.
func under(p, root string) bool {
	return p == root || strings.HasPrefix(p, root+"/")
}

func underAny(p string, roots []string) bool {
	return slices.ContainsFunc(roots, func(root string) bool { return under(p, root) })
}
