package main

import (
	"cmp"
	"go/build"
	"math"
	"math/rand/v2"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

var (
	// These directories of core hold tools, tests and hooks.
	skippedDir = regexp.MustCompile(`/(architecture|envtest|generate|protocoltest|testdata|mutant|simhook)(/|$)`)
	// These files hold checks, aliases, and code for offline tools and Kafka, which are not simulated.
	skippedFile = regexp.MustCompile(`_test\.go$|^(audit|assertions|mutants|describe|report|kafka_|change_log)`)
	hunkHeader  = regexp.MustCompile(`^@@ \S+ \+(\d+)(?:,(\d+))? @@`)
)

func isBrokerPackage(dir string) bool {
	return strings.HasPrefix(dir+"/", "core/") && !skippedDir.MatchString(dir)
}

func isMutable(file string) bool {
	return path.Ext(file) == ".go" && isBrokerPackage(path.Dir(file)) && !skippedFile.MatchString(path.Base(file))
}

// lineRanges has the first and last line of each range.
type lineRanges [][2]int

var wholeFile = lineRanges{{1, math.MaxInt}}

func (all lineRanges) overlaps(first, last int) bool {
	return slices.ContainsFunc(all, func(r [2]int) bool { return max(r[0], first) <= min(r[1], last) })
}

// selectLines returns the lines to mutate, by their file's path in the checkout.
func (o *options) selectLines() (map[string]lineRanges, error) {
	if o.changedSince != "" {
		return o.changedLines()
	}
	selected := map[string]lineRanges{}
	for _, dir := range o.packages {
		p, err := build.ImportDir(filepath.Join(o.checkout, dir), 0)
		if err != nil {
			return nil, err
		}
		for _, name := range p.GoFiles {
			selected[path.Join(dir, name)] = wholeFile
		}
	}
	return selected, nil
}

func (o *options) changedLines() (map[string]lineRanges, error) {
	diff, err := o.output("git", "diff-index", "--patch", "--unified=0", "--find-renames", "--no-prefix",
		"--end-of-options", o.changedSince, "--", "core")
	if err != nil {
		return nil, err
	}
	selected := addedLines(diff)
	untracked, err := o.output("git", "ls-files", "-z", "--others", "--exclude-standard", "core")
	for file := range strings.SplitSeq(untracked, "\x00") {
		selected[file] = wholeFile
	}
	return selected, err
}

// addedLines parses a diff without context lines.
func addedLines(diff string) map[string]lineRanges {
	added, file := map[string]lineRanges{}, ""
	for line := range strings.Lines(diff) {
		if name, ok := strings.CutPrefix(line, "+++ "); ok {
			file = strings.TrimSpace(name)
		} else if hunk := hunkHeader.FindStringSubmatch(line); hunk != nil {
			first, _ := strconv.Atoi(hunk[1])
			count, _ := strconv.Atoi(cmp.Or(hunk[2], "1"))
			added[file] = append(added[file], [2]int{first, first + count - 1})
		}
	}
	return added
}

func packagesOf(sites []site) (dirs []string) {
	for _, s := range sites {
		dirs = append(dirs, path.Dir(s.file))
	}
	slices.Sort(dirs)
	return slices.Compact(dirs)
}

// chooseSample takes equally many sites of each package, whether or not they are reached.
func (o *options) chooseSample(sites []site) (sample []*mutant) {
	taken := map[string]int{}
	for _, i := range rand.New(rand.NewPCG(o.seed, 0)).Perm(len(sites)) {
		if dir := path.Dir(sites[i].file); taken[dir] < o.sample || o.changedSince != "" {
			taken[dir]++
			sample = append(sample, &mutant{site: sites[i]})
		}
	}
	slices.SortFunc(sample, func(a, b *mutant) int { return cmp.Compare(a.id, b.id) })
	return sample
}
