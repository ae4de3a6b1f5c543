package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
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
	properties := func(name, text string, values ...any) string {
		file := filepath.Join(dir, name+".properties")
		text = fmt.Sprintf("controller.listener.names=CONTROLLER\nbroker.session.timeout.ms=1500\nbroker.heartbeat.interval.ms=300\nlog.dirs=%s\n",
			filepath.ToSlash(filepath.Join(dir, name))) + fmt.Sprintf(text, values...)
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return file
	}
	first := launchNode(t, properties("one", "listeners=PLAINTEXT://localhost:%d,CONTROLLER://localhost:%d\n", ports[0], ports[1]))
	second := launchNode(t, properties("two",
		"node.id=2\nprocess.roles=broker\nlisteners=PLAINTEXT://localhost:%d\ncontroller.quorum.bootstrap.servers=localhost:%d\n", ports[2], ports[1]))
	for _, b := range []*broker{first, second} {
		b.waitReady(t, time.Now())
	}
	admin := kadm.NewClient(newClient(t, second))
	if _, err := admin.CreateTopic(testContext(t), 1, 2, nil, "new"); err != nil {
		t.Fatal(err)
	}
	if err := newClient(t, second).ProduceSync(testContext(t), &kgo.Record{Topic: "new", Value: []byte("cup")}).FirstErr(); err != nil {
		t.Fatal(err)
	}
	if got := consumeRecords(t, second, "old", kgo.NewOffset().AtStart(), 1); string(got[0].Value) != "teapot" {
		t.Errorf("the record is %q", got[0].Value)
	}
	checkClusterStatus(t, second, exitOK, `{"voter":1,`, `"controller":1,`)
	status := startCLI(t, "cluster", "status", "-b", second.address())
	if code, output := status.waitExit(t), readFile(status.stdoutPath); code != exitOK || !strings.Contains(output, "node 1 is the only voter") {
		t.Errorf("exit %d:\n%s%s", code, output, status.stderr())
	}
	second.stop(t)
	first.stop(t)
}
