package event

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

const moduleRoot = "../../"

// brokerDirs hold the code that writes the broker's log.
var brokerDirs = []string{"core", "net", "disk", "cmd/internal/start"}

// writers are the files and directories that may write text without an event.
var writers = []string{
	"core/event/",
	"core/env/envtest/", "net/brokertest/", // write to a test's log
	"cmd/internal/start/log.go",
	"cmd/internal/start/config.go", "cmd/internal/start/config_show.go", // for other commands
}

func TestDeclarationsAreWellFormed(t *testing.T) {
	validName, validKey := regexp.MustCompile(`^[a-z]+\.[a-z_]+$`), regexp.MustCompile(`^[a-z_]+$`)
	all := All()
	for i, e := range all {
		if !validName.MatchString(e.Name) || i > 0 && e.Name == all[i-1].Name || e.Component() == Root {
			t.Errorf("%s: want a unique COMPONENT.snake_case", e.Name)
		}
		if !strings.HasSuffix(e.Description, ".") {
			t.Errorf("%s: the description is not a sentence", e.Name)
		}
		taken := []string{"time", "level", "msg", "event", "logger", "node", "suppressed"}
		for _, key := range e.Keys {
			if key != "_" && (!validKey.MatchString(key) || slices.Contains(taken, key)) {
				t.Errorf("%s: key %q is malformed, reserved or repeated", e.Name, key)
			}
			taken = append(taken, key)
		}
	}
}

// Every line is logged as event.NAME.Logf or event.NAME.With(...).Logf with one value per key, and
// every event is logged somewhere.
func TestNoLineBypassesTheTable(t *testing.T) {
	declared, used := declaredEvents(t), map[string]bool{}
	for _, dir := range brokerDirs {
		inspectDir(t, dir, func(at token.Position, call *ast.CallExpr) {
			method, ok := call.Fun.(*ast.SelectorExpr)
			if !ok {
				return
			}
			path := strings.TrimPrefix(filepath.ToSlash(at.Filename), moduleRoot)
			receiver, values := method.X, len(call.Args)-2
			if with, ok := receiver.(*ast.CallExpr); ok && strings.HasSuffix(types.ExprString(with.Fun), ".With") {
				receiver, values = with.Fun.(*ast.SelectorExpr).X, values+len(with.Args)
			}
			name := strings.TrimPrefix(types.ExprString(receiver), "event.")
			switch e := declared[name]; {
			case e != nil && method.Sel.Name == "Logf":
				if used[name] = true; values != len(e.Keys) {
					t.Errorf("%v: %d values for the keys %q of %s", at, values, e.Keys, e.Name)
				}
			case slices.ContainsFunc(writers, func(prefix string) bool { return strings.HasPrefix(path, prefix) }):
			case method.Sel.Name == "Logf" || method.Sel.Name == "Log" && len(call.Args) == 1:
				t.Errorf("%v: %s bypasses the table: declare an event in core/event", at, types.ExprString(method))
			}
		})
	}
	for name, e := range declared {
		if !used[name] {
			t.Errorf("%s is never logged", e.Name)
		}
	}
}

// declaredEvents returns the events by the name of their variable.
func declaredEvents(t *testing.T) map[string]*Event {
	declared := map[string]*Event{}
	inspectDir(t, "core/event", func(_ token.Position, spec *ast.ValueSpec) {
		if len(spec.Values) != 1 {
			return
		}
		if call, ok := spec.Values[0].(*ast.CallExpr); ok && types.ExprString(call.Fun) == "declare" {
			name, _ := strconv.Unquote(types.ExprString(call.Args[1]))
			declared[spec.Names[0].Name] = table[slices.IndexFunc(table, func(e *Event) bool { return e.Name == name })]
		}
	})
	if len(declared) != len(table) {
		t.Fatalf("declarations: got %d, want %d", len(declared), len(table))
	}
	return declared
}

// inspectDir visits the nodes of one type in the non-test files below a directory.
func inspectDir[N ast.Node](t *testing.T, dir string, visit func(token.Position, N)) {
	err := filepath.WalkDir(moduleRoot+dir, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Name() == "testdata" {
			return filepath.SkipDir
		}
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		files := token.NewFileSet()
		file, err := parser.ParseFile(files, path, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		for node := range ast.Preorder(file) {
			if n, ok := node.(N); ok {
				visit(files.Position(n.Pos()), n)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}
