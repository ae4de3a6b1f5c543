//go:build e2e

package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// TestRealStartOfThreeBrokers runs a cluster in one process. Its records survive a restart, even if
// one broker's data directory can no longer be opened.
func TestRealStartOfThreeBrokers(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	b := startBroker(t, dir, "--brokers", "3")
	if len(b.addresses) != 3 || !strings.Contains(b.stderr(), "share one process and one disk") {
		t.Errorf("ready at %q:\n%s", b.addresses, b.stderr())
	}
	t.Logf("ready in %v", b.startupTime)
	c := newClient(t, b)
	topics, err := kadm.NewClient(c).CreateTopic(testContext(t), 1, -1, nil, "orders")
	if err != nil || topics.ReplicationFactor != 3 {
		t.Fatalf("a new topic has %d replicas: %v", topics.ReplicationFactor, err)
	}
	must(t, c.ProduceSync(testContext(t), &kgo.Record{Topic: "orders", Value: []byte("teapot")}).FirstErr())
	checkClusterStatus(t, b, exitOK, `"in_sync":1}`, `{"voter":1,`, `{"voter":2,`, `{"voter":3,`, `"state":"leads"}`)
	b.stop(t)

	must(t, os.Remove(filepath.Join(dir, "broker-2", "meta.properties")))
	expectAlarms(t, "broker 2 has failed")
	b = startBroker(t, dir, "--brokers", "3", "--set", "broker.session.timeout.ms=1000", "--set", "broker.heartbeat.interval.ms=200")
	if len(b.addresses) != 2 || !strings.Contains(b.stderr(), "broker 2 has failed; the others continue") {
		t.Errorf("ready at %q:\n%s", b.addresses, b.stderr())
	}
	checkClusterStatus(t, b, exitViolation, `{"voter":2,"log_end":-1,`, `"state":"silent"}`)
	if got := consumeRecords(t, b, "orders", kgo.NewOffset().AtStart(), 1); string(got[0].Value) != "teapot" {
		t.Errorf("the record is %q", got[0].Value)
	}
	if err := newClient(t, b).ProduceSync(testContext(t), &kgo.Record{Topic: "orders", Value: []byte("cup")}).FirstErr(); err != nil {
		t.Error(err)
	}
	b.signal(t, syscall.SIGTERM)
	if code := b.waitExit(t); code != exitFailed || !strings.Contains(b.stderr(), "barnabas start: broker 2 has failed") {
		t.Errorf("exit %d:\n%s", code, b.stderr())
	}
}

// checkClusterStatus checks the exit code of barnabas cluster status, and that its JSON output
// contains the parts.
func checkClusterStatus(t *testing.T, b *broker, code int, parts ...string) {
	t.Helper()
	status := requireCLI(t, code, "", "cluster", "status", "-b", b.address(), "--output", "json")
	for _, part := range parts {
		if !strings.Contains(status, part) {
			t.Errorf("the status does not have %s:\n%s", part, status)
		}
	}
}
