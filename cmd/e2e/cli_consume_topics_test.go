//go:build e2e

package e2e

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
)

// sortLines sorts the lines of a text, since records of different partitions arrive in any order.
func sortLines(text string) string {
	return strings.Join(slices.Sorted(strings.Lines(text)), "")
}

// TestRealConsumeSeveralTopics reads topics by their names and by patterns.
func TestRealConsumeSeveralTopics(t *testing.T) {
	t.Parallel()
	b := startBroker(t, t.TempDir())
	for _, topic := range []string{"orders-a", "orders-b", "old-orders-a"} {
		produceRecords(t, b, topic, 2)
	}
	for _, c := range []struct{ args, want string }{
		{"orders-a old-orders-a", "old-orders-a 0\nold-orders-a 1\norders-a 0\norders-a 1\n"},
		{"orders-a orders-a", "orders-a 0\norders-a 1\n"},
		{"--pattern orders-.*", "orders-a 0\norders-a 1\norders-b 0\norders-b 1\n"},
		{"--pattern old.* orders-b -o -1", "old-orders-a 1\norders-b 1\n"},
		{"--pattern orders-a|old.* -o 1 -p 0", "old-orders-a 1\norders-a 1\n"},
		{"orders-a absent", "barnabas consume: topic \"absent\" does not exist (UNKNOWN_TOPIC_OR_PARTITION)\n"},
		{"--pattern orders", "barnabas consume: no topic matches orders (a regular expression: use .* for any characters)\n"},
	} {
		p := startCLI(t, append([]string{"consume", "-e", "-f", `%t %o\n`, "-b", b.address()}, strings.Fields(c.args)...)...)
		p.waitExit(t)
		if got := sortLines(p.stdout()) + p.stderr(); got != c.want {
			t.Errorf("%s:\n got %s\nwant %s", c.args, got, c.want)
		}
	}
}

// consume --pattern follows matching topics as they are created, deleted and recreated.
func TestRealConsumeFollowsAPattern(t *testing.T) {
	if testing.Short() {
		t.Skip("-short: waits for a metadata refresh")
	}
	t.Parallel()
	b := startBroker(t, t.TempDir())
	produceRecords(t, b, "orders-a", 1)
	p := startCLI(t, "consume", "orders-.*", "--pattern", "-f", `%t %o\n`, "-b", b.address())
	reads := func(want string) {
		t.Helper()
		waitFor(t, p, want, func() bool { return sortLines(p.stdout()) == want })
	}
	reads("orders-a 0\n")
	produceRecords(t, b, "orders-b", 1)
	reads("orders-a 0\norders-b 0\n")
	if _, err := kadm.NewClient(newClient(t, b)).DeleteTopics(testContext(t), "orders-b"); err != nil {
		t.Fatal(err)
	}
	produceRecords(t, b, "orders-b", 2)
	reads("orders-a 0\norders-b 0\norders-b 0\norders-b 1\n")
	p.signal(t, os.Interrupt)
	if code := p.waitExit(t); code != 0 || p.stderr() != "" {
		t.Errorf("exit %d, %s", code, p.stderr())
	}
}
