//go:build e2e

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// tieredSite runs an operator's commands with one config file, whose store is a directory. The
// commands concern the topic "orders", which has one partition.
type tieredSite struct {
	*testing.T
	store, config string
}

func newTieredSite(t *testing.T, store string, configs ...string) *tieredSite {
	s := &tieredSite{t, store, filepath.Join(t.TempDir(), "broker.properties")}
	configs = slices.Concat(tieredConfigs("file://"+store), configs, []string{"journal.segment.bytes=4194304"})
	must(s, os.WriteFile(s.config, []byte(strings.Join(configs, "\n")), 0o600))
	return s
}

// run requires an exit code, and output that matches a regular expression. It returns stdout.
func (s *tieredSite) run(wantCode int, want string, args ...string) string {
	s.Helper()
	if args[0] == "doctor" || args[0] == "restore" || args[0] == "recover-directory" {
		args = append(args, "--config", s.config)
	}
	stdout, stderr, code := runCLI(s, args...)
	if code != wantCode || !regexp.MustCompile("(?s)"+want).MatchString(stdout+stderr) {
		s.Fatalf("%v: got exit code %d, want %d and a match for %s:\n%s%s", args, code, wantCode, want, stdout, stderr)
	}
	return stdout
}

func (s *tieredSite) start(dir string) *broker {
	s.Helper()
	return startBroker(s, dir, "--config", s.config, "--metrics-listen", "localhost:0")
}

// restore restores the store to a new directory, starts a broker on it, and takes the store over.
func (s *tieredSite) restore(flags ...string) *broker {
	s.Helper()
	dir := s.TempDir()
	s.run(exitOK, "restored 1 topic", append([]string{"restore", "--data", dir}, flags...)...)
	b := s.start(dir)
	s.takeOverStore(b)
	return b
}

func numbered(prefix string, from, to int) (values []string) {
	for i := from; i < to; i++ {
		values = append(values, fmt.Sprint(prefix, "-", i))
	}
	return values
}

// produce appends numbered values, and returns them.
func (s *tieredSite) produce(b *broker, prefix string, count int) []string {
	s.Helper()
	values, file := numbered(prefix, 0, count), filepath.Join(s.TempDir(), "lines")
	must(s, os.WriteFile(file, []byte(strings.Join(values, "\n")), 0o600))
	s.run(exitOK, "", "produce", "orders", "-f", file, "-b", b.address())
	return values
}

// awaitEvicted waits for the eviction up to an offset or, after a recovery's gap, of all records.
func (s *tieredSite) awaitEvicted(b *broker, end int64) {
	s.Helper()
	awaitOrders(s.T, b, fmt.Sprint("eviction up to offset ", end), func(p describedPartition) bool {
		return p.Tiered.LocalStart == end || p.End > minOffsetGap && p.Tiered.LocalStart == p.End
	})
}

// wantRecords reads the whole topic.
func (s *tieredSite) wantRecords(b *broker, want []string) {
	s.Helper()
	if got := strings.Fields(s.run(exitOK, "", "consume", "orders", "-e", "-b", b.address())); !slices.Equal(got, want) {
		s.Fatalf("records: got %q, want %q\n%s", got, want, b.stderr())
	}
}
