package main

import (
	_ "embed"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// The overlay adds these two packages to the checkout.
const (
	schemaDir = "core/internal/schema"
	driverDir = "cmd/ci/mutate/driver"
)

var (
	//go:embed internal/schema/schema_linux.go
	schemaSource []byte
	//go:embed driver/main.go
	driverSource []byte
)

func (o *options) overlayPath() string { return filepath.Join(o.out, "overlay.json") }

// writeOverlay instruments the selected lines, and returns their sites.
func (o *options) writeOverlay() (sites []site, err error) {
	selected, err := o.selectLines()
	if err != nil {
		return nil, err
	}
	texts := map[string][]byte{schemaDir + "/schema_linux.go": schemaSource, driverDir + "/main.go": driverSource}
	for _, file := range slices.Sorted(maps.Keys(selected)) {
		if !isMutable(file) {
			continue
		}
		source, err := os.ReadFile(filepath.Join(o.checkout, file))
		if err != nil {
			return nil, err
		}
		texts[file], sites, err = instrument(file, source, selected[file], sites)
		if err != nil {
			return nil, err
		}
	}
	replace := map[string]string{}
	for file, text := range texts {
		if text == nil {
			continue
		}
		copied := filepath.Join(o.out, "source", file+".txt") // the suffix hides it from formatters
		replace[filepath.Join(o.checkout, file)] = copied
		if err := writeFile(copied, text); err != nil {
			return nil, err
		}
	}
	overlay, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return nil, err
	}
	return sites, writeFile(o.overlayPath(), overlay)
}

// buildSimulations returns the profiles and scenarios. Written plans are left out, so that a plan for
// each survivor cannot raise the simulator's score.
func (o *options) buildSimulations() (families []*family, err error) {
	driver := filepath.Join(o.out, "driver")
	if _, err := o.output("go", "build", "-overlay", o.overlayPath(), "-o", driver, "./"+driverDir); err != nil {
		return nil, err
	}
	flags, err := o.output(driver, "-list")
	for flag := range strings.FieldsSeq(flags) {
		// Profiles that share a seed would share most of their plans.
		families = append(families, &family{driver: driver, flag: flag, nextSeed: o.seed + uint64(len(families)*o.seeds)})
	}
	return families, err
}

// buildTests returns a trial for each test of the mutated packages and of -tests, including those
// in their blackbox directories. A trial names its test, which therefore runs more than its sample.
func (o *options) buildTests(mutated []string) (trials []*trial, err error) {
	if o.testBudget == 0 {
		return nil, nil
	}
	dirs := slices.Concat(mutated, o.testPackages)
	for _, dir := range slices.Clone(dirs) {
		if _, err := os.Stat(filepath.Join(o.checkout, dir, "blackbox")); err == nil {
			dirs = append(dirs, dir+"/blackbox")
		}
	}
	slices.Sort(dirs)
	for _, dir := range slices.Compact(dirs) {
		binary := filepath.Join(o.out, strings.ReplaceAll(dir, "/", "-")+".test")
		built, err := o.output("go", "test", "-c", "-vet=off", "-overlay", o.overlayPath(), "-o", binary, "./"+dir)
		if err != nil {
			return nil, err
		}
		if strings.Contains(built, "[no test files]") {
			continue
		}
		names, err := o.output(binary, "-test.list=^Test")
		if err != nil {
			return nil, err
		}
		// A failed property must not leave a file in the checkout. Only binaries with rapid have its flags.
		flags := []string{"-rapid.nofailfile", "-rapid.shrinktime=0s"}
		if _, err := o.output(binary, append(flags, "-test.list=^$")...); err != nil {
			flags = nil
		}
		group := strings.TrimSuffix(dir, "/blackbox")
		for name := range strings.FieldsSeq(names) {
			command := append([]string{binary, "-test.run=^" + name + "$"}, flags...)
			trials = append(trials, &trial{group: group, family: name, dir: dir, command: command})
		}
	}
	return trials, nil
}

// output runs a program in the checkout.
func (o *options) output(program string, args ...string) (string, error) {
	var stderr strings.Builder
	c := exec.Command(program, args...)
	c.Dir, c.Stderr = o.checkout, &stderr
	stdout, err := c.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %w\n%s", c, err, &stderr)
	}
	return string(stdout), nil
}

func writeFile(path string, content []byte) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	return os.WriteFile(path, content, 0o644)
}
