//go:build e2e

package e2e

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

// TestRealBrokerGrows turns a single broker with default configs into a cluster: it restarts with a
// controller listener, and a second broker joins.
func TestRealBrokerGrows(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	alone := startBroker(t, filepath.Join(dir, "one"))
	if err := newClient(t, alone, kgo.AllowAutoTopicCreation()).ProduceSync(testContext(t), &kgo.Record{Topic: "old", Value: []byte("teapot")}).FirstErr(); err != nil {
		t.Fatal(err)
	}
	alone.stop(t)
	ports := freePorts(t, 3)
	const common = shortSessions + "controller.listener.names=CONTROLLER\nlog.dirs=%s\nlisteners=PLAINTEXT://localhost:%d"
	first := launchNode(t, common+",CONTROLLER://localhost:%d", filepath.Join(dir, "one"), ports[0], ports[1])
	second := launchNode(t, common+"\nnode.id=2\nprocess.roles=broker\ncontroller.quorum.bootstrap.servers=localhost:%d",
		filepath.Join(dir, "two"), ports[2], ports[1])
	first.waitReady(t)
	createTopic(t, second.waitReady(t), "new", 1, 2)
	must(t, newClient(t, second).ProduceSync(testContext(t), &kgo.Record{Topic: "new", Value: []byte("cup")}).FirstErr())
	if got := consumeRecords(t, second, "old", kgo.NewOffset().AtStart(), 1); string(got[0].Value) != "teapot" {
		t.Errorf("the record is %q", got[0].Value)
	}
	waitFor(t, second, "a second replica of the old topic", func() bool {
		status, _, code := runCLI(t, "cluster", "status", "--output", "json", "-b", second.address())
		return code == exitOK && strings.Count(status, `"replicas":2,"in_sync":2}`) == 2
	})
	checkClusterStatus(t, second, exitOK, `{"voter":1,`, `"controller":1,`)
	if status := requireCLI(t, exitOK, "", "cluster", "status", "-b", second.address()); !strings.Contains(status, "node 1 is the only voter") {
		t.Errorf("the status is:\n%s", status)
	}
	second.stop(t)
	first.stop(t)
}
