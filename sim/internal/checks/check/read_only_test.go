package check

import (
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// Go has no read-only pointers, so this test checks what the checkers and their view do with the
// cluster: they assign none of its fields, and call only its queries.
func TestCheckersOnlyRead(t *testing.T) {
	listed, err := exec.Command("go", "list", "-export", "-deps", "-f", "{{.ImportPath}}={{.Export}}", ".").Output()
	if err != nil {
		t.Fatal(err)
	}
	fset := token.NewFileSet()
	config := types.Config{Importer: importer.ForCompiler(fset, "gc", func(path string) (io.ReadCloser, error) {
		_, rest, _ := strings.Cut("\n"+string(listed), "\n"+path+"=")
		file, _, _ := strings.Cut(rest, "\n")
		return os.Open(file)
	})}
	for _, name := range []string{"check", "view"} {
		var files []*ast.File
		paths, _ := filepath.Glob("../" + name + "/*.go")
		for _, path := range slices.DeleteFunc(paths, func(path string) bool { return strings.HasSuffix(path, "_test.go") }) {
			file, err := parser.ParseFile(fset, path, nil, 0)
			if err != nil {
				t.Fatal(err)
			}
			files = append(files, file)
		}
		info := &types.Info{Selections: make(map[*ast.SelectorExpr]*types.Selection)}
		if _, err := config.Check("barnabas/sim/internal/checks/"+name, fset, files, info); err != nil || len(files) == 0 {
			t.Fatal(name, err)
		}
		for use, selection := range info.Selections {
			isOwnImage := strings.HasPrefix(types.ExprString(use), "r.image.") // Replication's copy of the metadata
			if method, ok := selection.Obj().(*types.Func); ok && !isOwnImage && mayChangeCluster(method) {
				t.Errorf("%v: %s may change the cluster", fset.Position(use.Pos()), method.FullName())
			}
		}
		for _, file := range files {
			for _, target := range assignedFields(file) {
				if field := info.Selections[target].Obj(); field.Exported() && clusterPackage.MatchString(field.Pkg().Path()) {
					t.Errorf("%v: assignment to %s", fset.Position(target.Pos()), types.ExprString(target))
				}
			}
		}
	}
}

// faultPackage matches the packages that inject faults or run events, and clusterPackage all whose
// types are part of the cluster.
var (
	faultPackage   = regexp.MustCompile(`^barnabas/(core|net/fault|sim/(kernel|sim\w+))$`)
	clusterPackage = regexp.MustCompile(faultPackage.String() + `|^barnabas/(core/(replica|storage.*|quorum|metadata)|sim/(plan|internal/checks/view))$`)
)

// mayChangeCluster reports whether the method belongs to the cluster and is no query. A query is an
// iterator or has a result, and it neither waits nor fails. Clients are part of the cluster.
func mayChangeCluster(method *types.Func) bool {
	if pkg := method.Pkg(); pkg == nil || pkg.Name() == "view" || pkg.Name() != "client" && !clusterPackage.MatchString(pkg.Path()) {
		return false
	}
	s := method.Signature()
	isIterator := s.Params().Len() == 1 && s.Params().At(0).Name() == "yield"
	return faultPackage.MatchString(method.Pkg().Path()) || s.Results().Len() == 0 && !isIterator ||
		strings.HasPrefix(method.Name(), "Take") || regexp.MustCompile(`task\.(Task|Pending)|\berror\b`).MatchString(s.String())
}

// assignedFields returns the fields that the file assigns to, or whose elements it assigns to.
func assignedFields(file *ast.File) (fields []*ast.SelectorExpr) {
	for node := range ast.Preorder(file) {
		var targets []ast.Expr
		switch statement := node.(type) {
		case *ast.AssignStmt:
			targets = statement.Lhs
		case *ast.IncDecStmt:
			targets = []ast.Expr{statement.X}
		}
		for _, target := range targets {
			if element, ok := target.(*ast.IndexExpr); ok {
				target = element.X
			}
			if field, ok := target.(*ast.SelectorExpr); ok {
				fields = append(fields, field)
			}
		}
	}
	return fields
}
