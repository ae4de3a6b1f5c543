package nemesis

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"barnabas/core/task"
)

type visits struct {
	callSiteTable
	seen []callSite
}

func (v *visits) record()  { v.seen = append(v.seen, *v.Visit()) }
func (v *visits) inlined() { v.record() }

func generic[T any](v *visits) { v.record() }

// The result must be the same with -race and with -gcflags='-N -l'.
func TestSitesAreChainsOfSourceLines(t *testing.T) {
	v := new(visits)
	for i := range slices.Values([]int{0, 1}) {
		v.inlined()
		v.inlined()
		[]func(*visits){generic[int], generic[string]}[i](v)
	}
	want := []callSite{{0, 1}, {1, 1}, {2, 1}, {0, 2}, {1, 2}, {2, 2}}
	if !slices.Equal(v.seen, want) {
		t.Errorf("got %v, want %v", v.seen, want)
	}
}

func TestCallersOfTheEventLoopAreIgnored(t *testing.T) {
	v, loop := new(visits), task.NewLoop(0, nil)
	loop.AtStepEnd(v.record)
	loop.Step(0, nil, nil)
	loop.Step(0, nil, nil)
	if want := []callSite{{0, 1}, {0, 2}}; !slices.Equal(v.seen, want) {
		t.Errorf("got %v, want %v", v.seen, want)
	}
}

// The line that runs a deferred call depends on the build, so -race would change a run's digest.
func TestStorageDefersNoDiskOperation(t *testing.T) {
	usesDisk := regexp.MustCompile(`\(t[,)]|remover\(|\.(Open|List|MkdirAll|Rename|Link|Remove|Truncate|Sync\w*|Read\w+|Write\w+)\(`)
	own, _ := filepath.Glob("../../../../core/storage/*.go")
	nested, _ := filepath.Glob("../../../../core/storage/internal/*/*.go")
	checked := 0
	for _, name := range slices.Concat(own, nested) {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		source, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, source, 0)
		if err != nil {
			t.Fatal(err)
		}
		for n := range ast.Preorder(file) {
			if _, isDefer := n.(*ast.DeferStmt); !isDefer {
				continue
			}
			checked++
			if text := source[n.Pos()-file.FileStart : n.End()-file.FileStart]; usesDisk.Match(text) {
				t.Errorf("%s: a deferred call may use the disk: %s", name, text)
			}
		}
	}
	if checked == 0 {
		t.Error("found no deferred call")
	}
}
