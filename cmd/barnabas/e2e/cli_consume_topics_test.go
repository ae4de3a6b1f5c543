package e2e

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
)

// sorted are the lines of a text: records of several partitions come in any order.
func sorted(text string) string {
	return strings.Join(slices.Sorted(strings.Lines(text)), "")
}

// TestRealConsumeSeveralTopics reads topics by their names and by patterns.
func TestRealConsumeSeveralTopics(t *testing.T) {
	b := startBroker(t, t.TempDir())
	for _, topic := range []string{"orders-a", "orders-b", "old-orders-a"} {
		fill(t, b, topic, 2)
	}
	for _, c := range []struct{ words, want string }{
		{"orders-a old-orders-a", "old-orders-a 0\nold-orders-a 1\norders-a 0\norders-a 1\n"},
		{"orders-a orders-a", "orders-a 0\norders-a 1\n"},
		{"--pattern orders-.*", "orders-a 0\norders-a 1\norders-b 0\norders-b 1\n"},
		{"--pattern old.* orders-b -o -1", "old-orders-a 1\norders-b 1\n"},
		{"--pattern orders-a|old.* -o 1 -p 0", "old-orders-a 1\norders-a 1\n"},
		{"orders-a absent", "barnabas consume: topic absent: UNKNOWN_TOPIC_OR_PARTITION: this broker does not host that topic or partition\n"},
		{"--pattern orders", "barnabas consume: no topic's name matches orders (a regular expression: .* stands for any letters)\n"},
	} {
		p := execute(t, append([]string{"consume", "-e", "-f", `%t %o\n`, "-b", b.address()}, strings.Fields(c.words)...)...)
		p.code(t)
		if got := sorted(read(p.out)) + p.said(); got != c.want {
			t.Errorf("%s:\n got %s\nwant %s", c.words, got, c.want)
		}
	}
}

// TestRealConsumeFollowsAPattern: topics that match may come, go, and come again while it reads.
func TestRealConsumeFollowsAPattern(t *testing.T) {
	if testing.Short() {
		t.Skip("waits until the command looks for topics")
	}
	t.Parallel()
	b := startBroker(t, t.TempDir())
	fill(t, b, "orders-a", 1)
	p := execute(t, "consume", "orders-.*", "--pattern", "-f", `%t %o\n`, "-b", b.address())
	reads := func(want string) {
		t.Helper()
		await(t, p, want, func() bool { return sorted(read(p.out)) == want })
	}
	reads("orders-a 0\n")
	fill(t, b, "orders-b", 1)
	reads("orders-a 0\norders-b 0\n")
	if _, err := kadm.NewClient(client(t, b)).DeleteTopics(within(t), "orders-b"); err != nil {
		t.Fatal(err)
	}
	fill(t, b, "orders-b", 2)
	reads("orders-a 0\norders-b 0\norders-b 0\norders-b 1\n")
	if err := p.command.Process.Signal(os.Interrupt); err != nil {
		t.Fatal(err)
	}
	if code := p.code(t); code != 0 || p.said() != "" {
		t.Errorf("exit %d, %s", code, p.said())
	}
}
