// Command generate generates the message types of package protocol from their definitions. That
// package's documentation describes the notation. Run it with `go generate` in that package's
// directory.
package main

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"sort"
	"strings"
)

func main() {
	if err := run("."); err != nil {
		fmt.Fprintln(os.Stderr, "generate:", err)
		os.Exit(1)
	}
}

// run regenerates the files of the package in dir, and removes those that no longer have a
// definition.
func run(dir string) error {
	files, err := generate(filepath.Join(dir, "definitions"))
	if err != nil {
		return err
	}
	old, err := filepath.Glob(filepath.Join(dir, "*.gen*.go"))
	if err != nil {
		return err
	}
	for _, path := range old {
		if files[filepath.Base(path)] == nil {
			if err := os.Remove(path); err != nil {
				return err
			}
		}
	}
	for name, content := range files {
		path := filepath.Join(dir, name)
		if old, err := os.ReadFile(path); err == nil && bytes.Equal(old, content) {
			continue
		}
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(path, content, 0o644); err != nil {
			return err
		}
	}
	return nil
}

// generate returns the generated files, by name, of the definitions in dir.
func generate(dir string) (map[string][]byte, error) {
	files := map[string][]byte{}
	defs, err := generateDir(dir, ".gen.go", files)
	if err != nil {
		return nil, err
	}
	if files["apis.gen.go"], err = emitTables(defs); err != nil {
		return nil, err
	}
	if files[errorCodesFile], err = emitErrorCodes(defs); err != nil {
		return nil, err
	}
	if err := emitExtensions(defs, files); err != nil {
		return nil, err
	}
	// Test-only messages appear in no table.
	more, err := generateDir(filepath.Join(dir, "test"), ".gen_test.go", files)
	if err != nil {
		return nil, err
	}
	return files, checkUnique(append(defs, more...))
}

// generateDir adds the files for one directory of definitions, and returns the definitions sorted
// by key.
func generateDir(dir, suffix string, files map[string][]byte) ([]*definition, error) {
	paths, err := filepath.Glob(filepath.Join(dir, "*.txt"))
	if err != nil {
		return nil, err
	}
	var defs []*definition
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		name := strings.TrimSuffix(filepath.Base(path), ".txt")
		if name == "errors" {
			if files["errors.gen.go"], err = emitErrors(string(text)); err != nil {
				return nil, fmt.Errorf("%s: %w", path, err)
			}
			continue
		}
		own, err := parse(string(text))
		if err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		defs = append(defs, own...)
		for _, def := range own {
			for _, message := range def.messages {
				file := name
				switch def.kind {
				case "api":
					file += "_" + strings.ToLower(strings.TrimPrefix(message.name, def.name))
				case "key", "value":
					file += "_" + def.kind
				}
				if files[file+suffix], err = emitMessage(message); err != nil {
					return nil, fmt.Errorf("%s: %w", path, err)
				}
			}
		}
	}
	sort.Slice(defs, func(i, j int) bool { return defs[i].key < defs[j].key })
	return defs, nil
}

// checkUnique rejects duplicate struct names and duplicate message keys.
func checkUnique(defs []*definition) error {
	seen := map[string]bool{}
	for _, d := range defs {
		names := []string{}
		if d.key >= 0 {
			names = append(names, fmt.Sprintf("%s%s %d", d.kind, d.topic, d.key))
		}
		own := map[*structure]bool{}
		for _, m := range d.messages {
			for _, s := range structures(m) {
				if !own[s] {
					own[s] = true
					names = append(names, s.name)
				}
			}
		}
		for _, name := range names {
			if seen[name] {
				return fmt.Errorf("%s is defined twice", name)
			}
			seen[name] = true
		}
	}
	return nil
}

// structures returns a struct and its nested structs, each once, in definition order.
func structures(top *structure) []*structure {
	list := []*structure{top}
	seen := map[*structure]bool{top: true}
	for i := 0; i < len(list); i++ {
		for _, f := range list[i].fields {
			if f.structure != nil && !seen[f.structure] {
				seen[f.structure] = true
				list = append(list, f.structure)
			}
		}
	}
	return list
}
