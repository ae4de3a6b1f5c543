//go:build e2e

package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
)

// checkTopicCounts checks the partition count and replication factor of a topic, without waiting.
func checkTopicCounts(t *testing.T, b *broker, topic, want string) {
	t.Helper()
	topics, err := kadm.NewClient(newClient(t, b)).ListTopics(testContext(t))
	partitions := topics[topic].Partitions
	if got := fmt.Sprintf("%d:%d", len(partitions), partitions.NumReplicas()); err != nil || got != want {
		t.Errorf("topic %s: got %s (%v), want %s\n%s", topic, got, err, want, b.stderr())
	}
}

func TestRealDeclaredTopics(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	b := startBroker(t, dir, "--topic", "orders:3", "--topic", "payments", "--set", "num.partitions=2")
	checkTopicCounts(t, b, "orders", "3:1")
	checkTopicCounts(t, b, "payments", "2:1")
	produceRecords(t, b, "orders", 1)
	b.stop(t)

	b = startBroker(t, dir, "--topic", "orders:5,audit:1")
	checkTopicCounts(t, b, "orders", "3:1")
	checkTopicCounts(t, b, "audit", "1:1")
	if !strings.Contains(b.stderr(), "topic orders keeps its partition count of 3, although 5 is declared") {
		t.Errorf("the difference is not logged:\n%s", b.stderr())
	}
	b.stop(t)

	b = launchBroker(t, dir, "--topic", "mail:1:2")
	const want = `cannot create the declared topic "mail": invalid replication factor 2: 1 brokers are available`
	if code := b.waitExit(t); code != exitFailed || !strings.Contains(b.stderr(), want) || strings.Contains(b.stderr(), "ready in") {
		t.Errorf("exit %d:\n%s", code, b.stderr())
	}
}

// TestRealDevMode runs three brokers, which all declare the same topic, in a temporary directory.
func TestRealDevMode(t *testing.T) {
	t.Parallel()
	temporary, files := t.TempDir(), t.TempDir()
	command := exec.Command(binaryPath(t), "start", "--dev", "--brokers", "3", "--listen", "localhost:0")
	command.Env = append(os.Environ(), "TMPDIR="+temporary, "BARNABAS_TOPICS=orders:2", "BARNABAS_HEALTH_SOCKET="+filepath.Join(files, "health"))
	b := launch(t, command).waitReady(t)
	checkTopicCounts(t, b, "orders", "2:3")
	produceRecords(t, b, "orders", 1)
	health := exec.Command(binaryPath(t), "health")
	health.Env = command.Env
	if out, err := health.CombinedOutput(); err != nil {
		t.Errorf("health: %v: %s", err, out)
	}
	if entries, err := os.ReadDir(temporary); len(entries) != 1 {
		t.Errorf("temporary directories of a running broker: got %v (%v), want one", entries, err)
	}
	b.stop(t)
	if entries, err := os.ReadDir(temporary); len(entries) != 0 || err != nil {
		t.Errorf("left after the exit: %v (%v)", entries, err)
	}
	for _, want := range []string{"development mode: no fsync", "disk         posix, pwrite\n", "durability   none (--dev)"} {
		if !strings.Contains(b.stderr(), want) {
			t.Errorf("the log lacks %q:\n%s", want, b.stderr())
		}
	}
}
