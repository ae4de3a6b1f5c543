package architecture

import (
	"encoding/json"
	"errors"
	"fmt"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// listed holds the requested fields of `go list -json`.
type listed struct {
	ImportPath, Dir, Export                                      string
	GoFiles, CgoFiles, SFiles, CFiles, TestGoFiles, XTestGoFiles []string
	Imports                                                      []string
	Error                                                        *struct{ Err string }
}

// unit is one parsed package of the module. pkg and info are set only for packages under core, and
// for disk.
type unit struct {
	path  string // import path
	fset  *token.FileSet
	files []*ast.File
	pkg   *types.Package
	info  *types.Info
}

// relativePath strips the module prefix from an import path: barnabas/core/task becomes core/task.
func relativePath(path string) (string, bool) {
	return strings.CutPrefix(path, module+"/")
}

// coreName returns the package's path relative to core, which is its key in the tables.
func (u *unit) coreName() (string, bool) {
	return coreNameOf(u.path)
}

func coreNameOf(path string) (string, bool) {
	if path == module+"/core" {
		return "", true
	}
	return strings.CutPrefix(path, module+"/core/")
}

// findRoot returns the module's root directory.
func findRoot() (string, error) {
	dir, err := os.Getwd()
	if err != nil {
		return "", err
	}
	for {
		if _, err := os.ReadFile(filepath.Join(dir, "go.mod")); err == nil {
			return dir, nil
		}
		if dir == filepath.Dir(dir) {
			return "", errors.New("no go.mod above this directory")
		}
		dir = filepath.Dir(dir)
	}
}

// list runs go list. With -e, a broken package becomes a finding and does not hide the others.
func list(root string, args ...string) ([]listed, error) {
	args = append([]string{
		"list", "-e",
		"-json=ImportPath,Dir,Export,GoFiles,CgoFiles,SFiles,CFiles,TestGoFiles,XTestGoFiles,Imports,Error",
	}, args...)
	cmd := exec.Command("go", args...)
	cmd.Dir = root
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("go %s: %w\n%s", strings.Join(args, " "), err, stderr.String())
	}
	var all []listed
	for d := json.NewDecoder(strings.NewReader(string(out))); ; {
		var l listed
		if err := d.Decode(&l); errors.Is(err, io.EOF) {
			return all, nil
		} else if err != nil {
			return nil, err
		}
		all = append(all, l)
	}
}

// exportImporter imports packages from the compiler's export data.
func exportImporter(fset *token.FileSet, all []listed) types.Importer {
	exports := map[string]string{}
	for _, l := range all {
		exports[l.ImportPath] = l.Export
	}
	return importer.ForCompiler(fset, "gc", func(path string) (io.ReadCloser, error) {
		if exports[path] == "" {
			return nil, fmt.Errorf("no export data: does %s build?", path)
		}
		return os.Open(exports[path])
	})
}

// moduleImporter imports the module's packages as they were type-checked from source, so that no
// build variant has to be compiled. Other packages come from export data.
type moduleImporter struct {
	checked map[string]*types.Package // by import path
	foreign types.Importer
}

func newModuleImporter(fset *token.FileSet, root string, packages []listed) (*moduleImporter, error) {
	args := []string{"-export"}
	for _, l := range packages {
		if needsTypes(l.ImportPath) {
			args = append(args, slices.DeleteFunc(slices.Clone(l.Imports), isInModule)...)
		}
	}
	foreign, err := list(root, args...)
	if err != nil {
		return nil, err
	}
	return &moduleImporter{checked: map[string]*types.Package{}, foreign: exportImporter(fset, foreign)}, nil
}

func (m *moduleImporter) Import(path string) (*types.Package, error) {
	if !isInModule(path) {
		return m.foreign.Import(path)
	}
	if m.checked[path] == nil {
		return nil, fmt.Errorf("%s does not type-check, or is not part of the broker", path)
	}
	return m.checked[path], nil
}

func isInModule(path string) bool { return under(path, module) }

// needsTypes reports whether rules that use type information apply to the package.
func needsTypes(path string) bool {
	pkgName, inCore := coreNameOf(path)
	return inCore && outside[pkgName] == "" || under(path, module+"/disk")
}

// checkVariant loads the module with one set of build tags and applies every per-package rule.
func (r *report) checkVariant(tags string) error {
	all, err := list(r.root, "-deps", "-tags="+tags, "./...") // -deps lists a package after its imports
	if err != nil {
		return err
	}
	all = slices.DeleteFunc(all, func(l listed) bool { return !isInModule(l.ImportPath) })
	fset := token.NewFileSet()
	imports, err := newModuleImporter(fset, r.root, all)
	if err != nil {
		return err
	}
	for _, l := range all {
		if err := r.checkListed(fset, imports, l); err != nil {
			return err
		}
	}
	return nil
}

func (r *report) checkListed(fset *token.FileSet, imports *moduleImporter, l listed) error {
	dir := r.position(token.Position{Filename: l.Dir})
	if l.Error != nil {
		r.broken[dir.file] = true
		r.add(dir, "does not build, so it cannot be checked: %s", strings.TrimSpace(l.Error.Err))
		return nil
	}
	u := &unit{path: l.ImportPath, fset: fset}
	pkgName, inCore := u.coreName()
	ruled := inCore && outside[pkgName] == ""
	if ruled && len(l.CgoFiles)+len(l.SFiles)+len(l.CFiles) > 0 {
		r.add(dir, "core is pure Go: no cgo, no C, no assembly")
	}
	mode := parser.ImportsOnly
	if needsTypes(l.ImportPath) || slices.Contains(l.Imports, mutantPackage) {
		mode = parser.ParseComments
	}
	for _, name := range l.GoFiles {
		file, source, err := parse(fset, filepath.Join(l.Dir, name), mode)
		if err != nil {
			return err
		}
		u.files = append(u.files, file)
		if ruled {
			r.checked[r.position(fset.Position(file.Package)).file] = true
			r.readWaivers(fset, pkgName, file, source)
		}
	}
	r.checkImports(u, false)
	r.checkMutants(u)

	tests := &unit{path: l.ImportPath, fset: fset}
	for _, name := range append(l.TestGoFiles, l.XTestGoFiles...) {
		file, _, err := parse(fset, filepath.Join(l.Dir, name), parser.ImportsOnly)
		if err != nil {
			return err
		}
		tests.files = append(tests.files, file)
	}
	r.checkImports(tests, true)

	if needsTypes(l.ImportPath) {
		if err := u.typeCheck(imports); err != nil {
			r.broken[dir.file] = true
			r.add(dir, "does not type-check, so it cannot be checked: %v", err)
			return nil
		}
		imports.checked[u.path] = u.pkg
		r.collectLimits(u)
	}
	if ruled {
		r.checkCode(u)
		r.checkRemovals(u)
		r.checkStorage(u)
	}
	return nil
}

// parse reads the file through package os, so that the test cache tracks it.
func parse(fset *token.FileSet, path string, mode parser.Mode) (*ast.File, []byte, error) {
	source, err := os.ReadFile(path)
	if err != nil {
		return nil, nil, err
	}
	file, err := parser.ParseFile(fset, path, source, mode|parser.SkipObjectResolution)
	return file, source, err
}

func (u *unit) typeCheck(imports types.Importer) error {
	u.info = &types.Info{
		Types:      map[ast.Expr]types.TypeAndValue{},
		Defs:       map[*ast.Ident]types.Object{},
		Uses:       map[*ast.Ident]types.Object{},
		Selections: map[*ast.SelectorExpr]*types.Selection{},
	}
	var err error
	u.pkg, err = (&types.Config{Importer: imports}).Check(u.path, u.fset, u.files, u.info)
	return err
}

// checkCode applies the rules that need type information.
func (r *report) checkCode(u *unit) {
	r.checkConstructs(u)
	r.checkFloats(u)
	r.checkMaps(u)
	r.checkVariables(u)
	r.checkTasks(u)
	r.checkErrorTexts(u)
}
