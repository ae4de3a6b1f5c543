//go:build e2e

package e2e

import (
	"regexp"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
)

// TestRealTopicCommands checks the output of topic list and topic describe.
func TestRealTopicCommands(t *testing.T) {
	t.Parallel()
	b := startBroker(t, t.TempDir())
	admin := kadm.NewClient(newClient(t, b))
	createTopic(t, b, "orders", 2, 1, "retention.ms=86400000")
	createTopic(t, b, "other", 2, 1)
	for i := range 3 {
		checkProduceOffset(t, b, "orders", int64(i))
	}
	deletion := make(kadm.Offsets)
	deletion.AddOffset("orders", 0, 1, -1)
	if response, err := admin.DeleteRecords(testContext(t), deletion); err != nil || response.Error() != nil {
		t.Fatal(err, response.Error())
	}
	run := func(args ...string) (string, int) {
		stdout, stderr, code := runCLI(t, append(args, "--bootstrap-server", b.address())...)
		return stdout + stderr, code
	}
	const id = `[A-Za-z0-9_-]{22}`
	promise := `broker 1 at (127\.0\.0\.1|\[::1\]):` + b.port() + `: durability fsync: acknowledged records are synced to disk \([a-z0-9]+, (posix|io_uring), .*\)\n`
	if strings.Contains(b.stderr(), "none (memory)") {
		promise = `broker 1 at (127\.0\.0\.1|\[::1\]):` + b.port() + `: durability fsync: nothing survives a power loss, since the data directory is in memory \(.*\)\n`
	}
	for _, c := range []struct {
		args string
		code int
		want string
	}{
		{"topic list", 0, `TOPIC   ID +PARTITIONS  REPLICATION\norders  ` + id + `  2           1\nother   ` + id + `  2           1\n`},
		{"topic describe orders", 0, `orders  id ` + id + `  retention.ms=86400000\n` +
			`  PARTITION  LEADER  REPLICAS  ISR  START  END\n  0          1       1         1    1      3\n` +
			`  1          1       1         1    0      0\n\n` + promise},
		{"topic describe", 0, `(?s)orders  id .*other  id .*` + promise},
		{"topic describe other --output json", 0, `\{"topic":"other","id":"` + id + `","settings":\{\},"partitions":\[` +
			`\{"partition":0,"leader":1,"replicas":\[1\],"isr":\[1\],"start":0,"end":0,"stable":0\},\{.*\}\]\}\n` +
			`\{"broker":1,"address":"[^"]+:[0-9]+","durability":"fsync","promise":".*"\}\n`},
		{"topic describe nothing", 1, `barnabas topic describe: topic "nothing" does not exist \(UNKNOWN_TOPIC_OR_PARTITION\).*\n`},
	} {
		got, code := run(strings.Fields(c.args)...)
		if code != c.code || !regexp.MustCompile(`\A`+c.want+`\z`).MatchString(got) {
			t.Errorf("%s: exit %d\n%s", c.args, code, got)
		}
	}
	if listed, err := admin.ListTopics(testContext(t)); err != nil || len(listed) != 2 {
		t.Errorf("a read-only command created a topic: %v %v", listed, err)
	}
}
