package reach

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"barnabas/net/textfile"
)

const modulePath = "barnabas"

// BuildFlags are the flags of "go build" that instrument core. Go writes counters only if the main
// package is instrumented too.
const BuildFlags = "-cover -coverpkg=./core/...,./cmd/barnabas"

// Checkout is a source tree of Barnabas.
type Checkout struct {
	root  string
	lines map[string][]string // of the files that have been read
}

var moduleLine = regexp.MustCompile(`(?m)^module ` + modulePath + `\s*$`)

// FindCheckout returns the checkout that contains a directory.
func FindCheckout(dir string) (*Checkout, error) {
	start, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	for dir := start; ; dir = filepath.Dir(dir) {
		if goMod, err := textfile.ReadBytes(filepath.Join(dir, "go.mod"), textfile.MaxBytes); err == nil && moduleLine.Match(goMod) {
			return &Checkout{dir, map[string][]string{}}, nil
		}
		if dir == filepath.Dir(dir) {
			return nil, fmt.Errorf("%s is not in the source tree of Barnabas; run the command in a checkout", start)
		}
	}
}

// CheckPackage returns an error unless name is the directory of a package of core.
func (c *Checkout) CheckPackage(name string) error {
	if files, _ := fs.Glob(os.DirFS(c.root), name+"/*.go"); len(files) == 0 || !isMeasured(name+"/") {
		return fmt.Errorf("%q is not a measured package of core, such as core/raft", name)
	}
	return nil
}

// Build builds barnabas with BuildFlags.
func (c *Checkout) Build(ctx context.Context, binary string) error {
	_, err := c.run(ctx, "go", slices.Concat([]string{"build", "-o", binary}, strings.Fields(BuildFlags), []string{"./cmd/barnabas"})...)
	return err
}

func (c *Checkout) run(ctx context.Context, program string, args ...string) (stdout string, err error) {
	var stderr bytes.Buffer
	command := exec.CommandContext(ctx, program, args...)
	command.Dir, command.Stderr = c.root, &stderr
	out, err := command.Output()
	if errors.Is(err, exec.ErrNotFound) {
		return "", fmt.Errorf("%s is not installed, or not in PATH", program)
	} else if err != nil {
		return "", fmt.Errorf("%s %s: %w: %s", program, args[0], err, bytes.TrimSpace(stderr.Bytes()))
	}
	return string(out), nil
}

// source returns the lines of a branch's file, or an error if the branch cannot be from that file.
// An edit moves the later branches of a file, and some of those then lie outside their lines.
func (c *Checkout) source(b Branch) ([]string, error) {
	lines, isRead := c.lines[b.File]
	if !isRead && filepath.IsLocal(b.File) {
		content, err := textfile.ReadBytes(filepath.Join(c.root, b.File), textfile.MaxBytes)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		lines = strings.Split(string(content), "\n")
		c.lines[b.File] = lines
	}
	for _, p := range []Position{b.Start, b.End} {
		if p.Line < 1 || p.Line > len(lines) || p.Column < 1 || p.Column > len(lines[p.Line-1])+1 {
			return nil, fmt.Errorf("%q has changed since the instrumented binary was built; check out the source of that build", b.File)
		}
	}
	return lines, nil
}

// Diff is the lines of core that differ from a revision, in the working tree.
type Diff struct {
	Revision string
	changed  map[string][]lineRange
	isNew    map[string]bool // untracked files
}

type lineRange struct{ first, last int }

// Diff compares the working tree with a revision of Git.
func (c *Checkout) Diff(ctx context.Context, revision string) (*Diff, error) {
	commit, err := c.run(ctx, "git", "rev-parse", "--verify", "--end-of-options", revision+"^{commit}")
	if err != nil {
		return nil, fmt.Errorf("could not find the revision %q: %w", revision, err)
	}
	patch, err := c.run(ctx, "git", "diff", "--unified=0", "--inter-hunk-context=0", "--no-prefix", "--no-color", "--no-ext-diff",
		"--relative", "--find-renames", strings.TrimSpace(commit), "--", "core/*.go")
	if err != nil {
		return nil, err
	}
	untracked, err := c.run(ctx, "git", "ls-files", "--others", "--exclude-standard", "--", "core")
	d := &Diff{revision, parseHunks(patch), map[string]bool{}}
	for file := range strings.Lines(untracked) {
		d.isNew[strings.TrimSpace(file)] = true
	}
	return d, err
}

var hunkHeader = regexp.MustCompile(`^@@ -\S+ \+(\d+)(?:,(\d+))? @@`)

// parseHunks returns the new lines of a patch. A deletion counts as a change of the line after it.
func parseHunks(patch string) map[string][]lineRange {
	changed, file := map[string][]lineRange{}, ""
	for line := range strings.Lines(patch) {
		if name, isHeader := strings.CutPrefix(line, "+++ "); isHeader {
			file = strings.TrimSpace(name)
		} else if match := hunkHeader.FindStringSubmatch(line); match != nil {
			first, _ := strconv.Atoi(match[1])
			count, err := strconv.Atoi(match[2])
			if err == nil && count == 0 {
				first++
			}
			changed[file] = append(changed[file], lineRange{first, first + max(count, 1) - 1})
		}
	}
	return changed
}

func (d *Diff) touches(b Branch) bool {
	return d.isNew[b.File] || slices.ContainsFunc(d.changed[b.File], func(r lineRange) bool {
		return r.first <= b.End.Line && b.Start.Line <= r.last
	})
}

// Changed reports for each branch whether the diff touches it.
func (c *Checkout) Changed(branches []Branch, d *Diff) ([]bool, error) {
	extents, err := c.extents(branches)
	isChanged := make([]bool, len(extents))
	for i, b := range extents {
		isChanged[i] = d.touches(b)
	}
	return isChanged, err
}
