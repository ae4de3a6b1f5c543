// Command typecheck checks that packages compile for other platforms. It reads only sources, so it
// takes seconds where a cross-build takes minutes.
//
//	typecheck GOOS/GOARCH ARGUMENT…
//
// The arguments are those of go list, such as ./... or -tags mutants ./cmd/barnabas.
package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// listedPackage is a package as go list describes it.
type listedPackage struct {
	ImportPath, Dir string
	GoFiles         []string
	ImportMap       map[string]string // for vendored packages
	Module          struct{ Main bool }
}

// importer resolves a package's imports among the packages that are already checked.
type importer struct {
	checked   map[string]*types.Package
	importMap map[string]string
}

func (i importer) Import(path string) (*types.Package, error) {
	if p := i.checked[cmp.Or(i.importMap[path], path)]; p != nil {
		return p, nil
	}
	return nil, fmt.Errorf("go list did not name %s before its importer", path)
}

func main() {
	if len(os.Args) < 3 || !strings.Contains(os.Args[1], "/") {
		fmt.Fprintln(os.Stderr, "usage: typecheck GOOS/GOARCH ARGUMENT…")
		os.Exit(2)
	}
	if err := check(os.Args[1], os.Args[2:]); err != nil {
		fmt.Fprintf(os.Stderr, "%s: %v\n", os.Args[1], err)
		os.Exit(1)
	}
}

// check prints the type errors in this module's packages. Of other modules it reads only the
// declarations.
func check(platform string, arguments []string) error {
	goos, goarch, _ := strings.Cut(platform, "/")
	list := exec.Command("go", append([]string{"list", "-deps", "-json=ImportPath,Dir,GoFiles,ImportMap,Module"}, arguments...)...)
	list.Env, list.Stderr = append(os.Environ(), "GOOS="+goos, "GOARCH="+goarch, "CGO_ENABLED=0"), os.Stderr
	output, err := list.Output()
	if err != nil {
		return fmt.Errorf("go list: %w", err)
	}
	fileSet, checked := token.NewFileSet(), map[string]*types.Package{"unsafe": types.Unsafe}
	var packages, failures int
	for decoder := json.NewDecoder(bytes.NewReader(output)); decoder.More(); { // dependencies come first
		var p listedPackage
		if err := decoder.Decode(&p); err != nil {
			return err
		}
		if p.ImportPath == "unsafe" {
			continue
		}
		files := make([]*ast.File, len(p.GoFiles))
		for i, name := range p.GoFiles {
			if files[i], err = parser.ParseFile(fileSet, filepath.Join(p.Dir, name), nil, parser.SkipObjectResolution); err != nil {
				return err
			}
		}
		config := types.Config{
			Importer: importer{checked, p.ImportMap}, Sizes: types.SizesFor("gc", goarch), IgnoreFuncBodies: !p.Module.Main,
			Error: func(err error) {
				failures++
				fmt.Fprintln(os.Stderr, err)
			},
		}
		checked[p.ImportPath], _ = config.Check(p.ImportPath, fileSet, files, nil) // Error has seen all errors
		if p.Module.Main {
			packages++
		}
	}
	if failures > 0 || packages == 0 {
		return fmt.Errorf("%d type errors in %d packages", failures, packages)
	}
	fmt.Printf("%s: %d packages\n", platform, packages)
	return nil
}
