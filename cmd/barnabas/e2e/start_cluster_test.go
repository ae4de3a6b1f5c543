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

// TestRealStartOfThreeBrokers runs a cluster in one process. It finds its records again after a stop, also when one of its folders can't be
// opened any more.
func TestRealStartOfThreeBrokers(t *testing.T) {
	folder := t.TempDir()
	b := startBroker(t, folder, "--brokers", "3")
	if len(b.addresses) != 3 || !strings.Contains(b.said(), "die together") {
		t.Errorf("ready at %q:\n%s", b.addresses, b.said())
	}
	t.Logf("ready in %v", b.took)
	c := client(t, b)
	topics, err := kadm.NewClient(c).CreateTopic(within(t), 1, -1, nil, "orders")
	if err != nil || topics.ReplicationFactor != 3 {
		t.Fatalf("a new topic has %d replicas: %v", topics.ReplicationFactor, err)
	}
	if err := c.ProduceSync(within(t), &kgo.Record{Topic: "orders", Value: []byte("teapot")}).FirstErr(); err != nil {
		t.Fatal(err)
	}
	wantStatus(t, b, exitDone, `"in_sync":1}`, `{"voter":1,`, `{"voter":2,`, `{"voter":3,`, `"state":"leads"}`)
	b.stop(t)

	if err := os.Remove(filepath.Join(folder, "broker-2", "meta.properties")); err != nil {
		t.Fatal(err)
	}
	b = startBroker(t, folder, "--brokers", "3", "--set", "broker.session.timeout.ms=1000", "--set", "broker.heartbeat.interval.ms=200")
	if len(b.addresses) != 2 || !strings.Contains(b.said(), "broker 2 has failed, and the others go on") {
		t.Errorf("ready at %q:\n%s", b.addresses, b.said())
	}
	wantStatus(t, b, exitViolation, `{"voter":2,"log_end":-1,`, `"state":"silent"}`)
	if got := consume(t, b, "orders", kgo.NewOffset().AtStart(), 1); string(got[0].Value) != "teapot" {
		t.Errorf("the record is %q", got[0].Value)
	}
	if err := client(t, b).ProduceSync(within(t), &kgo.Record{Topic: "orders", Value: []byte("cup")}).FirstErr(); err != nil {
		t.Error(err)
	}
	if err := b.command.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	if code := b.code(t); code != exitFailed || !strings.Contains(b.said(), "barnabas start: broker 2 has failed") {
		t.Errorf("exit %d:\n%s", code, b.said())
	}
}

// wantStatus holds what barnabas cluster status says to an exit code, and to some of its parts.
func wantStatus(t *testing.T, b *broker, code int, parts ...string) {
	t.Helper()
	p := execute(t, "cluster", "status", "-b", b.address(), "--output", "json")
	if got := p.code(t); got != code {
		t.Errorf("exit %d, want %d\n%s%s", got, code, read(p.out), p.said())
	}
	for _, part := range parts {
		if !strings.Contains(read(p.out), part) {
			t.Errorf("the status does not have %s:\n%s", part, read(p.out))
		}
	}
}
