package architecture

import (
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// TestTables checks that the tables are consistent.
func TestTables(t *testing.T) {
	for pair, reason := range sameLayer {
		from, okFrom := layerOf(pair[0])
		to, okTo := layerOf(pair[1])
		siblings := parentOf(pair[0]) == parentOf(pair[1])
		if !okFrom || !okTo || from != to || !siblings || reason == "" {
			t.Errorf("sameLayer %v: takes two packages in the same layer, and a reason", pair)
		}
		if sameLayer[[2]string{pair[1], pair[0]}] != "" {
			t.Errorf("sameLayer %v: goes both ways", pair)
		}
	}
	for pkgName, reason := range inner {
		if _, ok := layerOf(pkgName); !ok || !strings.Contains(pkgName, "/") || reason == "" {
			t.Errorf("inner %s: takes a package inside a package that has a layer, and a reason", pkgName)
		}
	}
	for pkgName := range layers {
		if strings.Contains(strings.TrimPrefix(pkgName, "internal/"), "/") {
			t.Errorf("layers %s: inner packages have their own table", pkgName)
		}
	}
	for from, to := range stdlib {
		for _, pkgName := range to {
			if _, ok := layerOf(pkgName); !ok {
				t.Errorf("stdlib %s: there is no core/%s", from, pkgName)
			}
		}
	}
}

// TestCounts checks that a waiver count that differs from the golden file is reported.
func TestCounts(t *testing.T) {
	r := newReport("/")
	at := position{"core/raft/log.go", 7}
	r.waivers[at] = &waiver{at: at, pkg: "raft", kind: "float", reason: "only shown"}
	golden := filepath.Join(t.TempDir(), "exceptions.txt")
	try := func(text string) []string {
		if err := os.WriteFile(golden, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		clear(r.findings)
		r.checkCounts(golden)
		return r.sorted()
	}
	right := r.counts()
	if !strings.Contains(right, "core/raft float 1\n") {
		t.Fatalf("the counts lack the waiver:\n%s", right)
	}
	if got := try("# why\n\n" + right); len(got) != 0 {
		t.Errorf("the correct file is rejected: %v", got)
	}
	for _, wrong := range []string{
		strings.ReplaceAll(right, "float 1", "float 2"),
		strings.ReplaceAll(right, "core/raft float 1\n", ""),
		right + "core/raft unordered 1\n",
	} {
		got := try(wrong)
		if len(got) != 1 || !strings.Contains(got[0], "core/raft/log.go:7: float: only shown") {
			t.Errorf("the wrong file\n%sgives %v", wrong, got)
		}
	}
}

// TestUnchecked checks that a package that cannot be analyzed is reported, not skipped.
func TestUnchecked(t *testing.T) {
	try := func(l listed, want string) {
		t.Helper()
		r := newReport("/")
		l.ImportPath, l.Dir = module+"/core/raft", "/core/raft"
		if err := r.checkListed(token.NewFileSet(), &moduleImporter{checked: map[string]*types.Package{}}, l); err != nil {
			t.Fatal(err)
		}
		if got := r.sorted(); !slices.Equal(got, []string{want}) {
			t.Errorf("found %v, want %s", got, want)
		}
	}
	try(listed{Error: &struct{ Err string }{"x.go:1: oops"}},
		"core/raft: does not build, so it cannot be checked: x.go:1: oops")
	try(listed{SFiles: []string{"x.s"}}, "core/raft: core is pure Go: no cgo, no C, no assembly")
	try(listed{CgoFiles: []string{"x.go"}}, "core/raft: core is pure Go: no cgo, no C, no assembly")
}
