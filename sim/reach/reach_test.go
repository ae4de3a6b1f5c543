package reach

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const logSource = `package log

import "barnabas/core/mutant"

func Append(n int) string {
	if mutant.On(n) {
		return "mutant"
	}
	if n == 1 {
		return "<script>once"
	}
	if n == 9 {
		return "never"
	}
	s := decode()

	// Go's coverage begins another block here.
	return audit(s)
}
`

// newCheckout returns a small module with the layout of Barnabas. Its program passes the number of
// its arguments to Append.
func newCheckout(t *testing.T) *Checkout {
	t.Helper()
	root := t.TempDir()
	for name, content := range map[string]string{
		"go.mod":                 "module barnabas\n\ngo 1.27\n",
		"cmd/barnabas/main.go":   "package main\n\nimport (\n\"os\"\n\"barnabas/core/log\"\n)\n\nfunc main() { log.Append(len(os.Args) - 1) }\n",
		"core/log/log.go":        logSource,
		"core/log/audit.go":      "package log\n\nfunc audit(s string) string { return s }\n",
		"core/log/record.gen.go": "package log\n\nfunc decode() string { return \"\" }\n",
		"core/mutant/mutant.go":  "package mutant\n\nfunc On(int) bool { return false }\n",
	} {
		write(t, filepath.Join(root, name), content)
	}
	c, err := FindCheckout(filepath.Join(root, "core", "log"))
	must(t, err)
	return c
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func write(t *testing.T, path, content string) {
	t.Helper()
	must(t, os.MkdirAll(filepath.Dir(path), 0o755))
	must(t, os.WriteFile(path, []byte(content), 0o644))
}

func wantText(t *testing.T, got any, wanted ...string) {
	t.Helper()
	for _, want := range wanted {
		if text := fmt.Sprint(got); !strings.Contains(text, want) {
			t.Errorf("got %s\nwant it to contain %q", text, want)
		}
	}
}

// measure runs the program with 0, 1 and 2 arguments, and returns its GOCOVERDIR and the counts.
func measure(t *testing.T, c *Checkout) (string, *Counts) {
	t.Helper()
	binary, dir := filepath.Join(t.TempDir(), "barnabas.exe"), t.TempDir()
	must(t, c.Build(t.Context(), binary))
	for n := range 3 {
		command := exec.Command(binary, slices.Repeat([]string{"x"}, n)...)
		command.Env = append(os.Environ(), "GOCOVERDIR="+dir)
		must(t, command.Run())
	}
	counts, err := ReadCoverDir(dir)
	must(t, err)
	return dir, counts
}

func TestDecodingMatchesCovdata(t *testing.T) {
	c := newCheckout(t)
	dir, counts := measure(t, c)
	profile := filepath.Join(t.TempDir(), "profile")
	_, err := c.run(t.Context(), "go", "tool", "covdata", "textfmt", "-i", dir, "-o", profile)
	must(t, err)
	content, err := os.ReadFile(profile)
	must(t, err)
	got, want := map[string]bool{}, map[string]bool{}
	for line := range strings.Lines(string(content)) {
		if strings.HasPrefix(line, "barnabas/core/log/log.go:") {
			want[strings.TrimSpace(line)] = true
		}
	}
	for i, b := range counts.Branches {
		text, _ := b.MarshalText()
		got[fmt.Sprintf("barnabas/%s %d", text, min(counts.Executed[i], 1))] = true
	}
	if len(want) == 0 || !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}

	// A damaged file is an error or has other counts, but causes no panic.
	paths, err := filepath.Glob(filepath.Join(dir, "cov*"))
	must(t, err)
	counters, err := os.ReadFile(paths[0])
	must(t, err)
	meta, err := os.ReadFile(paths[len(paths)-1])
	must(t, err)
	m, err := decodeMeta(meta)
	must(t, err)
	for _, data := range [][]byte{meta, counters} {
		for i := range data {
			for _, damaged := range [][]byte{data[:i], slices.Concat(data[:i], []byte{0xff}, data[i+1:])} {
				_, _ = decodeMeta(damaged)
				_, _ = m.decodeCounters(damaged)
			}
		}
	}
	_, err = m.decodeCounters(counters[:len(counters)-20])
	wantText(t, err, "truncated")
}

func TestReport(t *testing.T) {
	c := newCheckout(t)
	_, counts := measure(t, c)
	r, err := c.Report(counts, Selection{MinRuns: 2})
	must(t, err)
	var text, page strings.Builder
	must(t, r.WriteText(&text))
	wantText(t, &text, "BRANCH\n   0  core/log/log.go:12: if n == 9 {\n   1  core/log/log.go:9: if n == 1 {\n\n",
		"At least 2 of 3 runs execute 66.7% of the 6 branches. 2 are rare, of which 1 never ran.")
	must(t, r.WriteHTML(&page))
	wantText(t, &page, `<mark class="rare">return &#34;&lt;script&gt;once&#34;</mark>`, `<i>12</i><b> 0</b>`)

	changed := &Diff{Revision: "main", changed: parseHunks("+++ core/log/log.go\n@@ -3 +13 @@\n@@ -20,2 +17,0 @@\n")}
	r, err = c.Report(counts, Selection{MinRuns: 2, Diff: changed})
	must(t, err)
	wantText(t, r.Headline(), "50.0% of the 2 branches that changed since main")

	write(t, filepath.Join(c.root, "core/log/log.go"), "\n"+logSource)
	clear(c.lines)
	_, err = c.Report(counts, Selection{})
	wantText(t, err, `"core/log/log.go" has changed`)
}

func TestBranchRoundTrips(t *testing.T) {
	want, got := Branch{"core/a.go", Position{1, 2}, Position{3, 4}, 5}, Branch{}
	encoded, err := json.Marshal(want)
	must(t, err)
	if must(t, json.Unmarshal(encoded, &got)); got != want {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestMissingTools(t *testing.T) {
	_, err := FindCheckout(filepath.VolumeName(t.TempDir()) + string(filepath.Separator))
	wantText(t, err, "is not in the source tree")
	c := newCheckout(t)
	wantText(t, c.CheckPackage("core/absent"), "is not a measured package")
	must(t, c.CheckPackage("core/log"))
	t.Setenv("PATH", "")
	wantText(t, c.Build(t.Context(), "unused"), "go is not installed")
}
