package architecture

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"slices"
	"strings"
	"sync"
	"testing"
)

// violation is source that breaks one rule. It is checked as the package at path, and must give
// exactly the findings in want, in order.
type violation struct {
	name  string
	path  string // default: barnabas/core/storage
	tests bool   // checked as a test file
	text  string
	want  []string
}

// TestViolations checks that every rule detects a violation, and that the clean cases pass.
func TestViolations(t *testing.T) {
	var all []violation
	all = append(all, importViolations...)
	all = append(all, constructViolations...)
	all = append(all, variableViolations...)
	all = append(all, taskViolations...)
	all = append(all, mutantViolations...)
	all = append(all, waiverViolations...)
	for _, v := range all {
		t.Run(v.name, func(t *testing.T) { v.run(t) })
	}
}

func (v violation) run(t *testing.T) {
	t.Helper()
	r := newReport("/")
	u := &unit{path: v.path, fset: token.NewFileSet()}
	if u.path == "" {
		u.path = module + "/core/storage"
	}
	source := "package planted\n" + v.text
	file, err := parser.ParseFile(u.fset, "/x.go", source, parser.ParseComments|parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	u.files = []*ast.File{file}
	r.checkImports(u, v.tests)
	if !v.tests {
		r.checkMutants(u)
	}
	if pkgName, ok := u.coreName(); ok && !v.tests && outside[pkgName] == "" {
		r.readWaivers(u.fset, pkgName, file, []byte(source))
		if err := u.typeCheck(newPlanted(t, u.fset)); err != nil {
			t.Fatal(err)
		}
		r.checkCode(u)
	}
	r.addUnused()
	if got := r.sorted(); !slices.Equal(got, v.want) {
		t.Errorf("found\n\t%s\nwant\n\t%s", strings.Join(got, "\n\t"), strings.Join(v.want, "\n\t"))
	}
}

// planted is the importer for planted source. The packages in realStd are real, core/task is
// taskText, core/mutant is mutantText, and any other package is empty, which suffices for a blank
// import.
type planted struct {
	fset  *token.FileSet
	std   types.Importer
	stubs map[string]*types.Package // by import path
}

var realStd = []string{"cmp", "fmt", "io", "maps", "math", "runtime/debug", "slices", "strings", "time"}

var listStd = sync.OnceValues(func() ([]listed, error) {
	return list(".", append([]string{"-export"}, realStd...)...)
})

func newPlanted(t *testing.T, fset *token.FileSet) *planted {
	t.Helper()
	std, err := listStd()
	if err != nil {
		t.Fatal(err)
	}
	return &planted{fset: fset, std: exportImporter(fset, std), stubs: map[string]*types.Package{}}
}

func (p *planted) Import(path string) (*types.Package, error) {
	switch {
	case path == module+"/core/task":
		return p.stub(path, taskText)
	case path == mutantPackage:
		return p.stub(path, mutantText)
	case slices.Contains(realStd, path):
		return p.std.Import(path)
	}
	empty := types.NewPackage(path, path[strings.LastIndex(path, "/")+1:])
	empty.MarkComplete()
	return empty, nil
}

// stub returns the package with the given source text, which is type-checked once.
func (p *planted) stub(path, text string) (*types.Package, error) {
	if pkg := p.stubs[path]; pkg != nil {
		return pkg, nil
	}
	file, err := parser.ParseFile(p.fset, "/stub.go", text, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	pkg, err := (&types.Config{}).Check(path, p.fset, []*ast.File{file}, nil)
	if err == nil {
		p.stubs[path] = pkg
	}
	return pkg, err
}

const taskText = `package task

type Task struct{}

func (t *Task) Yield() {}

type Pending[T any] struct{}

func (p *Pending[T]) Wait(t *Task) (T, error) { panic("planted") }

var Limit int
`

// TestLayoutViolations checks the layout rules on planted directory trees.
func TestLayoutViolations(t *testing.T) {
	for _, v := range layoutViolations {
		t.Run(v.name, func(t *testing.T) {
			r := newReport(t.TempDir())
			for _, f := range v.checked {
				r.checked[f] = true
			}
			v.write(t, r.root)
			if err := r.checkLayout(); err != nil {
				t.Fatal(err)
			}
			if got := r.sorted(); !slices.Equal(got, v.want) {
				t.Errorf("found\n\t%s\nwant\n\t%s", strings.Join(got, "\n\t"), strings.Join(v.want, "\n\t"))
			}
		})
	}
}
