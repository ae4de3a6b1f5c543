//go:build e2e

package e2e

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// A restore begins while a broker is down, and is killed. Two more then run at once, during which
// that broker returns.
func TestRestoreATopic(t *testing.T) {
	t.Parallel()
	const count = 6000
	c, backups := newCluster(t, shortSessions).start(1, 2, 3), t.TempDir()
	p := newProcedure(t, c.node(1))
	c.createTopic("orders", 3, 3, "min.insync.replicas=2")
	records := makeRecords("order", count)
	for _, r := range records {
		r.Value = append(r.Value, strings.Repeat(".", 2000)...)
	}
	producer := c.client(kgo.DefaultProduceTopic("orders"), kgo.RecordPartitioner(kgo.RoundRobinPartitioner()),
		kgo.ProducerBatchCompression(kgo.NoCompression()))
	must(t, producer.ProduceSync(testContext(t), records...).FirstErr())
	read := func() []string {
		return slices.Sorted(strings.Lines(p.run("consume", "orders", "--exit", "--format", `%p %o %T %k %s\n`)))
	}
	want := read()
	p.run("backup", "--to", backups)
	p.run("topic", "delete", "orders", "--yes")
	p.run("quota", "set", "--client-id", "barnabas", "--produce", "100kB/s") // so that the kill precedes the end
	c.kill(3)

	restore := []string{"topic", "restore", "orders", "--from", backups, "-b", c.node(1).address()}
	killed, admin := startCLI(t, restore...), kadm.NewClient(newClient(t, c.node(1)))
	waitFor(t, killed, "the first records", func() bool {
		ends, _ := admin.ListEndOffsets(testContext(t), "orders")
		return ends["orders"][0].Offset > 0
	})
	killed.signal(t, os.Kill)
	if stdout, _, _ := killed.result(t); stdout != "" {
		t.Fatalf("the restore finished before it was killed: %s", stdout)
	}
	p.run("quota", "remove", "--client-id", "barnabas")
	runs := []*process{startCLI(t, restore...), startCLI(t, restore...)}
	c.start(3)
	isRestored := false
	for _, run := range runs {
		stdout, stderr, code := run.result(t)
		if code != exitOK && !strings.Contains(stderr, "has taken over") {
			t.Fatalf("exit code: got %d, want 0\n%s%s", code, stdout, stderr)
		}
		isRestored = isRestored || code == exitOK
	}
	if !isRestored {
		t.Fatal("each run has yielded to the other")
	}
	if got := read(); len(want) != count || !slices.Equal(got, want) {
		t.Fatalf("the records differ: got %d, want %d", len(got), len(want))
	}
	c.await("three replicas in sync", isInSync, "orders")
}

func TestRestoreATopicWithTLSAndACLs(t *testing.T) {
	t.Parallel()
	b, backups := startBroker(t, filepath.Join(t.TempDir(), "data"), "--tls", "--acls", "--brokers", "3"), t.TempDir()
	admin, user := filepath.Join(b.Cmd.Dir, clientConfigFile), filepath.Join(t.TempDir(), "ops.properties")
	asAdmin := func(want string, args ...string) {
		t.Helper()
		requireCLI(t, exitOK, want, append(args, "--command-config", admin)...)
	}
	asAdmin("", "topic", "create", "orders", "--partitions", "3")
	asAdmin("", "produce", "orders", "-f", writeConfig(t, "teapot"))
	asAdmin("", "backup", "--to", backups)
	asAdmin("", "user", "create", "ops", "--out", user)
	restore := []string{"topic", "restore", "orders", "--from", backups, "--as", "copy", "--command-config", user}
	requireCLI(t, exitFailed, "TOPIC_AUTHORIZATION_FAILED", restore...)
	asAdmin("", "acl", "allow", "ops", "all", "copy")
	requireCLI(t, exitOK, "restored topic copy", restore...)
	asAdmin("teapot", "consume", "copy", "--exit")
}
