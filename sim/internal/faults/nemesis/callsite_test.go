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
	seen []visit
}

type visit struct{ number, calls int }

func (v *visits) record() {
	site := v.Visit(allFrames)
	v.seen = append(v.seen, visit{site.Number, site.Calls})
}

func (v *visits) inlined() { v.record() }
func (v *visits) OnWait()  { v.record() }

func (v *visits) OnSleep(until task.Instant) task.Instant {
	v.record()
	return until
}

func generic[T any](v *visits) { v.record() }

// The result must be the same with -race and with -gcflags='-N -l'.
func TestSitesAreChainsOfSourceLines(t *testing.T) {
	v := new(visits)
	for i := range slices.Values([]int{0, 1}) {
		v.inlined()
		v.inlined()
		[]func(*visits){generic[int], generic[string]}[i](v)
	}
	want := []visit{{0, 1}, {1, 1}, {2, 1}, {0, 2}, {1, 2}, {2, 2}}
	if !slices.Equal(v.seen, want) {
		t.Errorf("got %v, want %v", v.seen, want)
	}
}

func TestCallersOfTheEventLoopAreIgnored(t *testing.T) {
	v, loop := new(visits), task.NewLoop(0, nil)
	loop.AtStepEnd(v.record)
	loop.Step(0, nil, nil)
	loop.Step(0, nil, nil)
	if want := []visit{{0, 1}, {0, 2}}; !slices.Equal(v.seen, want) {
		t.Errorf("got %v, want %v", v.seen, want)
	}
}

func TestWaitsAreIdentifiedByTheCallersOfTheWait(t *testing.T) {
	v, loop := new(visits), task.NewLoop(0, nil)
	defer loop.Kill()
	loop.ObserveWaits(v)
	for range 2 {
		loop.Go("pending", func(t *task.Task) { _, _ = task.NewPending[int](loop).Take(t) })
		loop.Go("pending", func(t *task.Task) { _, _ = task.NewPending[int](loop).Take(t) })
		loop.Go("yield", func(t *task.Task) { t.Yield() })
		loop.Go("yield", func(t *task.Task) { t.Yield() })
	}
	loop.Step(0, nil, nil)
	if want := []visit{{0, 1}, {1, 1}, {2, 1}, {3, 1}, {0, 2}, {1, 2}, {2, 2}, {3, 2}}; !slices.Equal(v.seen, want) {
		t.Errorf("got %v, want %v", v.seen, want)
	}
}

// The line that runs a deferred call depends on the build, so -race would change a run's digest.
func TestCoreDefersNoWaitOrDiskOperation(t *testing.T) {
	usesDisk := regexp.MustCompile(`\(t[,)]|remover\(|\.(Open|List|MkdirAll|Rename|Link|Remove|Truncate|Sync\w*|Read\w+|Write\w+)\(`)
	own, _ := filepath.Glob("../../../../core/*/*.go")
	root, _ := filepath.Glob("../../../../core/*.go")
	nested, _ := filepath.Glob("../../../../core/storage/internal/*/*.go")
	checked := 0
	for _, name := range slices.Concat(root, own, nested) {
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
				t.Errorf("%s: a deferred call may wait or use the disk: %s", name, text)
			}
		}
	}
	if checked == 0 {
		t.Error("found no deferred call")
	}
}

func TestSitesMatchPathsOfTheCheckout(t *testing.T) {
	site := callSite{lines: []sourceLine{{file: "journal/write.go"}, {file: "core/broker.go"}}}
	for pattern, want := range map[string]bool{
		"":                                       true,
		"write.go":                               true,
		"journal/*.go":                           true,
		"core/broker.go":                         true,
		"core/storage/internal/journal/write.go": true,
		"core/storage/write.go":                  false,
		"*.log":                                  false,
	} {
		if got := site.HasFile(pattern); got != want {
			t.Errorf("HasFile(%q): got %v, want %v", pattern, got, want)
		}
	}
}
