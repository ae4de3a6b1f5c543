//go:build e2e

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// quickGroups makes a group's first commit cheap.
var quickGroups = []string{"group.initial.rebalance.delay.ms=0", "offsets.topic.num.partitions=1"}

// procedure runs the commands of a documented procedure, and remembers every acknowledged record.
// Its topics have one partition. ../barnabas/docs_manual_test.go lists the test of each procedure.
type procedure struct {
	*testing.T
	via   *broker             // the commands' bootstrap server
	acked map[string][]string // values by topic
	sent  int
}

func newProcedure(t *testing.T, via *broker) *procedure {
	return &procedure{T: t, via: via, acked: make(map[string][]string)}
}

// run requires exit code 0, and returns stdout.
func (p *procedure) run(args ...string) string {
	p.Helper()
	return requireCLI(p, exitOK, "", append(args, "-b", p.via.address())...)
}

// await repeats a command until it exits with 0.
func (p *procedure) await(args ...string) {
	p.Helper()
	waitFor(p, p.via, strings.Join(args, " "), func() bool {
		_, _, code := runCLI(p, append(args, "-b", p.via.address())...)
		return code == exitOK
	})
}

// fileWith returns the path of a new file.
func (p *procedure) fileWith(text string) string {
	p.Helper()
	file := filepath.Join(p.TempDir(), "input")
	must(p, os.WriteFile(file, []byte(text), 0o600))
	return file
}

// produce appends 500 values that no earlier call has used, and returns them.
func (p *procedure) produce(topic string) []string {
	p.Helper()
	values := numbered(topic, p.sent, p.sent+500)
	p.sent += len(values)
	p.run("produce", topic, "-f", p.fileWith(strings.Join(values, "\n")))
	p.acked[topic] = slices.Concat(p.acked[topic], values)
	return values
}

// verify reads every topic, which must have exactly the acknowledged records, in order.
func (p *procedure) verify() {
	p.Helper()
	for topic, want := range p.acked {
		p.wantValues(want, "consume", topic, "-e")
	}
}

func (p *procedure) wantValues(want []string, args ...string) {
	p.Helper()
	if got := strings.Fields(p.run(args...)); !slices.Equal(got, want) {
		p.Fatalf("%q: got %s, want %s\n%s", args, summarize(got), summarize(want), p.via.stderr())
	}
}

func summarize(values []string) string {
	if len(values) == 0 {
		return "no records"
	}
	return fmt.Sprintf("%d records from %s to %s", len(values), values[0], values[len(values)-1])
}

// copyDir returns a copy of a directory.
func copyDir(t testing.TB, dir string) string {
	t.Helper()
	to := t.TempDir()
	must(t, os.CopyFS(to, os.DirFS(dir)))
	return to
}

// replaceDir replaces a directory with a copy of the backup.
func replaceDir(t testing.TB, dir, backup string) {
	t.Helper()
	must(t, os.RemoveAll(dir))
	must(t, os.CopyFS(dir, os.DirFS(backup)))
}
