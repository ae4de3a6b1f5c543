package main

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/core/config"
	"barnabas/sim"
)

// These tests compare README.md and docs with the program: everything that the docs mention must
// exist.

const repoRoot = "../.."

// readDocs returns README.md and the pages in docs by their paths in the repository.
func readDocs(t *testing.T) map[string]string {
	t.Helper()
	found, err := filepath.Glob(repoRoot + "/docs/*.md")
	if err != nil || len(found) < 10 {
		t.Fatalf("%d pages, %v", len(found), err)
	}
	internals, err := filepath.Glob(repoRoot + "/docs/internals/*.md")
	if err != nil || len(internals) == 0 {
		t.Fatalf("%d pages in docs/internals, %v", len(internals), err)
	}
	all := make(map[string]string)
	for _, file := range slices.Concat(found, internals, []string{repoRoot + "/README.md"}) {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		all[strings.TrimPrefix(filepath.ToSlash(file), repoRoot+"/")] = string(text)
	}
	return all
}

var (
	fenced  = regexp.MustCompile("(?ms)^```(\\w*)\n(.*?)^```$")
	inline  = regexp.MustCompile("`([^`\n]+)`")
	heading = regexp.MustCompile(`(?m)^#+ (.+)$`)
	link    = regexp.MustCompile(`\]\(([^)#:]*)(?:#([^)]*))?\)`)
)

// prose returns a page without its fenced code blocks.
func prose(page string) string { return fenced.ReplaceAllString(page, "") }

// codeSpans returns the inline code spans of a page.
func codeSpans(page string) (all []string) {
	for _, m := range inline.FindAllStringSubmatch(prose(page), -1) {
		all = append(all, m[1])
	}
	return all
}

// TestDocsNameFilesThatExist checks every file, directory, test, justfile recipe and link target
// that the docs mention.
func TestDocsNameFilesThatExist(t *testing.T) {
	var files []string
	tests := make(map[string]bool)
	declaration := regexp.MustCompile(`\nfunc ((?:Test|Benchmark)\w+)`) // a literal prefix is fast
	err := filepath.WalkDir(repoRoot, func(file string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() && entry.Name() == ".git" {
			return cmp.Or(err, fs.SkipDir)
		}
		files = append(files, strings.TrimPrefix(filepath.ToSlash(file), repoRoot))
		if strings.HasSuffix(file, "_test.go") {
			text, err := os.ReadFile(file)
			for _, m := range declaration.FindAllStringSubmatch(string(text), -1) {
				tests[m[1]] = true
			}
			return err
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	justfile, err := os.ReadFile(repoRoot + "/justfile")
	if err != nil {
		t.Fatal(err)
	}
	file := regexp.MustCompile(`^(?:[\w.*-]+/)*[\w*-]+\.go$|^(?:\.ci|cmd|core|disk|docs|fuzz|linearizability|net|sim)/[\w./*-]*$`)
	verb, test := regexp.MustCompile(`^just ([a-z-]+)`), regexp.MustCompile(`\b(?:Test|Benchmark)[A-Z]\w+`)
	exists := func(name string) bool {
		suffix := "/" + strings.TrimSuffix(name, "/")
		return slices.ContainsFunc(files, func(existing string) bool {
			if !strings.Contains(name, "*") {
				return strings.HasSuffix(existing, suffix)
			}
			parts, wanted := strings.Split(existing, "/"), strings.Split(strings.TrimSuffix(name, "/"), "/")
			matches, _ := path.Match(strings.Join(wanted, "/"), strings.Join(parts[max(0, len(parts)-len(wanted)):], "/"))
			return matches
		})
	}
	named, anchorsOf := 0, make(map[string][]string)
	for page, text := range readDocs(t) {
		for _, word := range codeSpans(text) {
			if file.MatchString(word) {
				if named++; !strings.Contains(word, "NAME") && !exists(word) {
					t.Errorf("%s names %s, which is not there", page, word)
				}
			}
			if m := verb.FindStringSubmatch(word); m != nil && !regexp.MustCompile(`(?m)^`+m[1]+`\b.*:`).Match(justfile) {
				t.Errorf("%s: the justfile has no %s", page, m[1])
			}
			for _, name := range test.FindAllString(word, -1) {
				if !tests[name] {
					t.Errorf("%s names %s, which is not there", page, name)
				}
			}
		}
		for _, m := range link.FindAllStringSubmatch(prose(text), -1) {
			to := path.Join(path.Dir(page), m[1])
			if m[1] == "" {
				to = page
			}
			target, err := os.ReadFile(filepath.Join(repoRoot, to))
			if m[2] != "" && anchorsOf[to] == nil {
				anchorsOf[to] = anchors(string(target))
			}
			if err != nil || m[2] != "" && !slices.Contains(anchorsOf[to], m[2]) {
				t.Errorf("%s links to %s#%s, which is not there", page, to, m[2])
			}
		}
	}
	if named < 50 {
		t.Errorf("only %d files are named", named)
	}
}

var explicitAnchor = regexp.MustCompile(`<a id="([\w-]+)">`)

// anchors returns the link anchors of a page's headings, rules and table rows.
func anchors(page string) (all []string) {
	for _, m := range explicitAnchor.FindAllStringSubmatch(page, -1) {
		all = append(all, m[1])
	}
	for _, m := range heading.FindAllStringSubmatch(prose(page), -1) {
		plain := regexp.MustCompile(`[^\w\- ]`).ReplaceAllString(strings.ToLower(m[1]), "")
		all = append(all, strings.ReplaceAll(plain, " ", "-"))
	}
	return all
}

// TestDocsNameCommandsAndFlagsThatExist parses every barnabas command line in the docs, inline and
// in code blocks.
func TestDocsNameCommandsAndFlagsThatExist(t *testing.T) {
	line := regexp.MustCompile(`(?:^|\$ |\./|[|(;&] ?|sudo -u barnabas )barnabas(?:-mutants)? ([^|;>#)]*)`)
	seen := 0
	for page, text := range readDocs(t) {
		all := codeSpans(text)
		for _, block := range fenced.FindAllStringSubmatch(text, -1) {
			if block[1] == "sh" || block[1] == "console" {
				all = append(all, strings.Split(block[2], "\n")...)
			}
		}
		for _, code := range all {
			for _, m := range line.FindAllStringSubmatch(code, -1) {
				if err := checkCommandLine(m[1]); err != nil {
					t.Errorf("%s: %s: %v", page, code, err)
				}
				seen++
			}
		}
	}
	if seen < 80 {
		t.Errorf("only %d commands were found", seen)
	}
}

// checkCommandLine returns an error if the line has an unknown command or flag. Flag values are not
// checked, so they may be placeholders.
func checkCommandLine(line string) error {
	words := regexp.MustCompile(`'[^']*'|"[^"]*"|\S+`).FindAllString(line, -1)
	at := newTestProgram().Root
	for len(at.Subcommands) > 0 && len(words) > 0 && !strings.HasPrefix(words[0], "-") {
		next := at.Find(words[0])
		if next == nil {
			return fmt.Errorf("there is no command %s", words[0])
		}
		at, words = next, words[1:]
	}
	if at.Prepare == nil {
		return nil
	}
	flags := cli.NewFlagSet(at)
	at.Prepare(&cli.Program{}, flags)
	var missing *pflag.NotExistError
	if err := flags.Parse(words); errors.As(err, &missing) {
		return err
	}
	return nil
}

// TestDocsNameDefaults compares phrases such as "`journal.max.bytes`, 1 GiB by default" and "`sim
// run --minutes`, 1 by default" with the actual defaults of configs and flags.
func TestDocsNameDefaults(t *testing.T) {
	sentence := regexp.MustCompile("`([a-z][a-z. -]+)`,\\s+(?:which\\s+is\\s+)?([\\w`]+(?:\\s+\\w+)?)\\s+by\\s+default")
	units := map[string]int64{
		"": 1, "million": 1_000_000, "KiB": 1 << 10, "MiB": 1 << 20, "GiB": 1 << 30, "ms": 1, "seconds": 1000, "minutes": 60_000, "hours": 3_600_000, "days": 24 * 3_600_000,
	}
	rows := make(map[string]string)
	for _, r := range config.Rows() {
		rows[r.Name] = r.Default
	}
	for _, r := range config.TopicRows() {
		rows[r.Name] = r.Default
	}
	for _, at := range allCommands() {
		at.Flags.VisitAll(func(f *pflag.Flag) { rows[at.Path+" --"+f.Name] = f.DefValue })
	}
	compared := 0
	for page, text := range readDocs(t) {
		for _, m := range sentence.FindAllStringSubmatch(prose(text), -1) {
			want, known := rows[m[1]]
			if !known {
				t.Errorf("%s gives a default of %s, which is no setting and no flag", page, m[1])
				continue
			}
			words := strings.Fields(strings.Trim(m[2], "`") + " ")
			got := words[0]
			if n, err := strconv.ParseInt(got, 10, 64); err == nil {
				unit := strings.Join(words[1:], "")
				if units[unit] == 0 {
					t.Errorf("%s: %s: what is %q?", page, m[0], unit)
				}
				n *= units[unit]
				for ending, ms := range map[string]time.Duration{".minutes": time.Minute, ".hours": time.Hour, ".seconds": time.Second} {
					if strings.HasSuffix(m[1], ending) {
						n /= ms.Milliseconds()
					}
				}
				got = strconv.FormatInt(n, 10)
			}
			if got != want {
				t.Errorf("%s says that %s is %s by default: it is %s", page, m[1], m[2], want)
			}
			compared++
		}
	}
	if compared < 8 {
		t.Errorf("only %d defaults were found", compared)
	}
}

// TestClaimsNameInvariants checks that the guarantees of docs/CLAIMS.md list invariants by the names
// that reports show.
func TestClaimsNameInvariants(t *testing.T) {
	rows := regexp.MustCompile(`(?m)^\| C\d+ \|.*\| (.*) \|$`).FindAllStringSubmatch(readDocs(t)["docs/CLAIMS.md"], -1)
	if len(rows) == 0 {
		t.Fatal("docs/CLAIMS.md has no table of guarantees")
	}
	for _, row := range rows {
		for _, name := range regexp.MustCompile(`\b([A-Z][a-z]+){2,}\b`).FindAllString(row[1], -1) {
			if released := sim.ReleasedName(name); sim.CheckerPackage(released) == "" || sim.PreferredName(released) != name {
				t.Errorf("docs/CLAIMS.md lists %s, which is not the preferred name of an invariant", name)
			}
		}
	}
}

// TestGitIgnoresFilesThatDocsCreate checks that the commands in the docs leave the working tree clean.
func TestGitIgnoresFilesThatDocsCreate(t *testing.T) {
	ignored, err := os.ReadFile(repoRoot + "/.gitignore")
	if err != nil {
		t.Fatal(err)
	}
	created := regexp.MustCompile(`barnabas\S* .*(?:-o|--out|--data|--save|package/build) ([a-z][\w.-]*)(?:\s|$)`)
	all := readDocs(t)
	for _, page := range []string{"README.md", "docs/OPERATING.md", "docs/TROUBLESHOOTING.md", "docs/SIMULATOR.md"} {
		for line := range strings.Lines(all[page]) {
			if m := created.FindStringSubmatch(line); m != nil && !regexp.MustCompile(`(?m)^/`+regexp.QuoteMeta(m[1])+`/?$`).Match(ignored) {
				t.Errorf("%s makes %s, which git does not ignore", page, m[1])
			}
		}
	}
}
