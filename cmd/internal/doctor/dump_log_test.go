package doctor

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"barnabas/cmd/internal/cli/clitest"
	"barnabas/core/record"
)

// runDumpLog runs dump-log in this process.
func runDumpLog(words ...string) (out, stderr string, code int) {
	p := clitest.New(DumpLogCommand())
	code = p.Run(append([]string{"dump-log"}, words...))
	return p.Out.String(), p.Err.String(), code
}

// TestDumpLogOfNoSuchFile checks that an unreadable or unknown file does not stop the others from
// being dumped.
func TestDumpLogOfNoSuchFile(t *testing.T) {
	dir := t.TempDir()
	good, strange := filepath.Join(dir, "leader-epoch-checkpoint"), filepath.Join(dir, "note")
	aside := filepath.Join(dir, "quarantine-commit-00000000000000000007")
	for path, text := range map[string]string{good: "0\n1\n3 14\n", strange: "a note", aside: "JCMT"} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct {
		words     []string
		code      int
		out, talk string
	}{
		{[]string{filepath.Join(dir, "absent"), good}, 1, "epoch       epoch 3  start 14\n", "no such file"},
		{[]string{strange, good}, 1, "epoch       epoch 3  start 14\n", "neither its name nor its first bytes"},
		{[]string{aside, good}, 6, "DAMAGED: the commit header is missing or corrupt", "DAMAGED in 1 places"},
		{[]string{dir}, 1, "", "not a regular file"},
		{[]string{good, "--output", "json"}, 0, `{"item":"epoch","epoch":3,"start":14}` + "\n", ""},
		{[]string{good, "--output", "records"}, 1, "", "needs a .log file of a topic"},
		{[]string{"__cluster_metadata-0/00000000000000000000.log", "--output", "records"}, 1, "", "needs a .log file of a topic"},
		{nil, 2, "", "specify at least one FILE"},
		{[]string{good, "--output", "yaml"}, 2, "", "is not one of table, json"},
	} {
		out, stderr, code := runDumpLog(c.words...)
		if code != c.code || !strings.Contains(out, c.out) || !strings.Contains(stderr, c.talk) {
			t.Errorf("%v: exit %d\n%s%s", c.words, code, out, stderr)
		}
	}
	p := clitest.New(DumpLogCommand())
	p.Stdout = clitest.FailingWriter{}
	if code := p.Run([]string{"dump-log", good}); code != 1 || p.Err.String() != "barnabas: no space\n" {
		t.Errorf("exit %d: %s", code, p.Err.String())
	}
}

func TestDumpRecordsTellsPaddingFromCorruption(t *testing.T) {
	b := record.NewBuilder(nil, 0, 0)
	b.Append(1, nil, []byte("teapot"))
	batch := string(b.Finish(0))
	zeros := strings.Repeat("\x00", 4096-len(batch))
	path := filepath.Join(t.TempDir(), "00000000000000000000.log")
	for content, want := range map[string]int{batch + zeros: 0, batch + zeros[:7]: 6, zeros + batch + zeros: 6} {
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		if out, stderr, code := runDumpLog(path, "--output", "records"); code != want || !strings.Contains(out, "teapot") {
			t.Errorf("%q: got exit code %d and %s%s, want %d", content, code, out, stderr, want)
		}
	}
}
