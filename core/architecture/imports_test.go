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
	if room, ok := u.coreName(); ok {
		r.checkListedInTables(at, room)
	} else if _, known := top[topLevelDir(u.path)]; !known {
		r.add(at, "%s is not one of the module's top-level names; add it to top in tables_test.go if it must be", u.path)
	}
}

// checkListedInTables checks that a package of core is listed in the tables.
func (r *report) checkListedInTables(at position, room string) {
	_, known := layers[room]
	if known || inner[room] != "" || outside[room] != "" {
		return
	}
	if parent := parentOf(room); parent != "." {
		r.add(at, "core/%s is not in the table of inner packages: add it to inner in tables_test.go, and say why "+
			"core/%s needs it", room, parent)
		return
	}
	r.add(at, "core/%s has no floor: give it one in floors in tables_test.go", room)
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
	room, inCore := u.coreName()
	if tests || !inCore || outside[room] != "" {
		return
	}
	if ok {
		r.checkLayer(at, room, to)
		return
	}
	r.checkForeign(at, room, to)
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
	case from == to && from != "core":
		return true
	}
	if !tests && isInner(mine) && !underAny(self, []string{parentOf(mine), "fuzz"}) {
		r.add(at, "%s imports %s: only core/%s may, an inner package serves its room alone",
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
		r.add(at, "%s imports %s: %s imports nothing of ours", self, mine, from)
		return false
	}
	r.add(at, "%s imports %s: of ours, %s imports only %s", self, mine, from, strings.Join(allowed, ", "))
	return false
}

// checkLayer enforces the layering: a package of core imports only lower layers.
func (r *report) checkLayer(at position, room, to string) {
	target, ok := coreNameOf(to)
	if !ok {
		return // reported by the top-level check
	}
	if sameLayer[[2]string{room, target}] != "" {
		return
	}
	from, okFrom := layerOf(room)
	floor, okTo := layerOf(target)
	name := strings.TrimSuffix("core/"+room, "/")
	switch {
	case outside[target] != "":
		r.add(at, "%s imports core/%s, which is no part of the broker: %s", name, target, outside[target])
	case !okFrom || !okTo:
		// A package without a layer is reported when it is checked itself.
	case parentOf(target) == room && inner[target] != "":
		// A package may import its own inner packages.
	case isInner("core/"+room) && isInner("core/"+target):
		r.add(at, "%s imports core/%s: inner packages of a room do not import each other; move what both need below, "+
			"or add the pair to sameFloor in tables_test.go", name, target)
	case floor == from:
		r.add(at, "%s imports core/%s: both are on floor %d; move what both need below, or add the pair to sameFloor "+
			"in tables_test.go with a reason", name, target, from)
	case floor > from:
		r.add(at, "%s (floor %d) imports %s (floor %d): a package imports only lower floors",
			name, from, strings.TrimSuffix("core/"+target, "/"), floor)
	}
}

// layerOf returns the layer of a package of core. An inner package has its parent's.
func layerOf(room string) (floor int, ok bool) {
	first, _, _ := strings.Cut(room, "/")
	floor, ok = layers[first]
	return floor, ok
}

// checkForeign checks imports of the standard library and of other modules against the allowlists.
func (r *report) checkForeign(at position, room, to string) {
	name := strings.TrimSuffix("core/"+room, "/")
	if first, _, _ := strings.Cut(to, "/"); strings.Contains(first, ".") {
		if !slices.Contains(thirdParty, room) {
			r.add(at, "%s imports %s: of core, only core/%s imports other modules",
				name, to, strings.Join(thirdParty, ", core/"))
		}
		return
	}
	rooms, listed := stdlib[to]
	if listed && (rooms == nil || slices.Contains(rooms, room)) {
		return
	}
	if hint := importHint(to); hint != "" {
		r.add(at, "%s imports %s: %s", name, to, hint)
		return
	}
	if listed {
		r.add(at, "%s imports %s: of core, only core/%s may", name, to, strings.Join(rooms, ", core/"))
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
	room, ok := strings.CutPrefix(mine, "core/")
	return ok && strings.Contains(room, "/") && outside[room] == ""
}

// parentOf returns the package that an inner package belongs to, skipping a directory named
// internal.
func parentOf(inner string) string { return strings.TrimSuffix(path.Dir(inner), "/internal") }

// under reports whether p is root or below it.
func under(p, root string) bool {
	return p == root || strings.HasPrefix(p, root+"/")
}

func underAny(p string, roots []string) bool {
	return slices.ContainsFunc(roots, func(root string) bool { return under(p, root) })
}
