package architecture

import (
	"bytes"
	"go/ast"
	"go/build/constraint"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// checkLayout walks the module and checks file lengths, names, build tags and package comments. It
// reads every directory and Go file, so that the test cache tracks them all.
func (r *report) checkLayout() error {
	documented := map[string]bool{} // for each package directory in core, whether it has a package comment
	err := filepath.WalkDir(r.root, func(full string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		base := entry.Name()
		if entry.IsDir() {
			if full != r.root && (base == "testdata" || strings.HasPrefix(base, ".") || strings.HasPrefix(base, "_")) {
				return filepath.SkipDir
			}
			return nil
		}
		if path.Ext(base) != ".go" {
			return nil
		}
		return r.checkFile(full, documented)
	})
	if err != nil {
		return err
	}
	for dir, has := range documented {
		if !has {
			r.add(position{file: dir}, "no package comment: say in one file what the package is for, and what it does not do")
		}
	}
	return nil
}

func (r *report) checkFile(full string, documented map[string]bool) error {
	source, err := os.ReadFile(full)
	if err != nil {
		return err
	}
	fset := token.NewFileSet()
	file, err := parser.ParseFile(fset, full, source, parser.PackageClauseOnly|parser.ParseComments)
	if err != nil {
		r.add(r.position(token.Position{Filename: full}), "does not parse: %s", strings.TrimPrefix(err.Error(), full+":"))
		return nil
	}
	at := r.position(fset.Position(file.Package))
	dir, name := path.Dir(at.file), path.Base(at.file)
	if lines := bytes.Count(source, []byte("\n")); lines > linesMax && !ast.IsGenerated(file) {
		r.add(position{file: at.file}, "%d lines: %d is the limit for a handwritten file; split it", lines, linesMax)
	}
	pkg := strings.TrimSuffix(file.Name.Name, "_test")
	for _, n := range []string{pkg, path.Base(dir)} {
		if slices.Contains(vaguePackageNames, n) {
			r.add(position{file: dir}, "a package named %s does not describe its contents: name it after its purpose", n)
		}
	}
	if !under(dir, "core") || strings.HasSuffix(name, "_test.go") {
		return nil
	}
	documented[dir] = documented[dir] || file.Doc != nil && strings.TrimSpace(file.Doc.Text()) != ""
	pkgName := strings.TrimPrefix(strings.TrimPrefix(dir, "core"), "/")
	if outside[pkgName] == "" {
		r.checkBuilt(at, name, file)
	}
	return nil
}

// checkBuilt checks that a file of core is platform-independent, and that some build variant
// compiled it.
func (r *report) checkBuilt(at position, name string, file *ast.File) {
	for _, group := range file.Comments {
		for _, c := range group.List {
			if c.Pos() > file.Package || !constraint.IsGoBuild(c.Text) {
				continue
			}
			e, err := constraint.Parse(c.Text)
			if err != nil || !slices.Contains(buildTags, e.String()) {
				r.add(position{file: at.file}, "%s: core behaves the same in every build; the only allowed constraints are %s",
					c.Text, strings.Join(buildTags, " or "))
				return
			}
		}
	}
	parts := strings.Split(strings.TrimSuffix(name, ".go"), "_")
	if len(parts) > 1 && slices.Contains(platformSuffixes, parts[len(parts)-1]) {
		r.add(position{file: at.file}, "its name implies a platform constraint, which core does not allow; rename it")
		return
	}
	if !r.checked[at.file] && !r.broken[path.Dir(at.file)] {
		r.add(position{file: at.file}, "no build variant compiles it, so no rule checked it")
	}
}
