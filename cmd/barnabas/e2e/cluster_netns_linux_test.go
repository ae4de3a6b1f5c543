package e2e

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// .ci/parts/52-cluster runs one round. To run more:
//
//	unshare --user --map-root-user --net --mount \
//	  go test ./cmd/barnabas/e2e -run '^TestClusterApart$' -count=1 -v -timeout 1h -cluster.rounds 20
var clusterRounds = flag.Int("cluster.rounds", 0, "how often TestClusterApart kills, pauses and isolates a broker; 0 skips it, since it needs its own network namespace")

// TestClusterApart runs three brokers in separate network namespaces, as if on three machines.
// Under load it kills a partition leader, pauses the controller, and isolates a leader from the
// network. Each time the other two must stay available, and the broker must then rejoin. Finally
// the client history is checked.
func TestClusterApart(t *testing.T) {
	if *clusterRounds == 0 {
		t.Skip("-cluster.rounds is 0; .ci/parts/52-cluster runs this test")
	}
	a := newNetnsCluster(t)
	for range longLivedWriters {
		a.writers = append(a.writers, newWriter(t, a.history, a.nodes[0], len(a.writers), longLivedTopic, append(a.clientOptions(), kgo.RequiredAcks(kgo.AllISRAcks()))...))
	}
	a.waitProgress("everybody")
	for range *clusterRounds {
		for _, way := range []struct {
			name         string
			target       func() int
			inject, heal func(at int)
		}{
			{"killed", a.waitInSync, func(at int) { a.nodes[at].kill() }, func(at int) {
				a.nodes[at] = a.launch(at)
				a.nodes[at].waitReady(t, time.Now())
			}},
			{"frozen", a.controller, func(at int) { a.signal(at, syscall.SIGSTOP) }, func(at int) { a.signal(at, syscall.SIGCONT) }},
			{"cut off", a.waitInSync, func(at int) { a.ip("link set wire%d down", at+1) }, func(at int) { a.ip("link set wire%d up", at+1) }},
		} {
			at := way.target()
			start := time.Now()
			way.inject(at)
			a.waitProgress(fmt.Sprintf("broker %d, which is %s", at+1, way.name))
			took := time.Since(start)
			way.heal(at)
			a.waitInSync()
			t.Logf("broker %d was %s: the others acknowledged after %v, and all replicas were in sync again after %v",
				at+1, way.name, took.Round(time.Millisecond), time.Since(start).Round(time.Millisecond))
		}
	}
	for _, w := range a.writers {
		w.finish(testContext(t))
	}
	a.waitInSync()
	for _, problem := range a.history.verify(a.nodes[0], true) {
		t.Error(problem)
	}
	a.history.checkComplete(a.writers)
	report := a.history.checkLinearizability(t)
	a.history.save(t, !report.Clean())
	for i := range report.Findings {
		t.Error(a.history.ops.Describe(&report.Findings[i]))
	}
	t.Logf("%d records acknowledged, %d read", a.history.ackedCount(), a.history.readCount)
}

// netnsCluster is three brokers in separate network namespaces, connected by a bridge.
type netnsCluster struct {
	t       *testing.T
	dir     string
	nodes   []*broker
	history *history
	writers []*writer
	admin   *kadm.Client
}

func newNetnsCluster(t *testing.T) *netnsCluster {
	a := &netnsCluster{t: t, dir: t.TempDir(), history: newHistory(t)}
	// Named network namespaces are files under /run, which must be private to this process.
	if out, err := exec.Command("mount", "-t", "tmpfs", "none", "/run").CombinedOutput(); err != nil {
		t.Fatalf("this test needs network and mount namespaces of its own (unshare --user --map-root-user --net --mount): %v: %s", err, out)
	}
	a.ip("link set lo up")
	a.ip("link add wires type bridge")
	a.ip("addr add 10.0.0.254/24 dev wires")
	a.ip("link set wires up")
	for i := 1; i <= 3; i++ {
		a.ip("netns add machine%d", i)
		a.ip("link add wire%d type veth peer name eth0 netns machine%d", i, i)
		a.ip("link set wire%d master wires up", i)
		a.ip("-n machine%d addr add 10.0.0.%d/24 dev eth0", i, i)
		a.ip("-n machine%d link set eth0 up", i)
		a.ip("-n machine%d link set lo up", i)
	}
	for i := range 3 {
		a.nodes = append(a.nodes, a.launch(i))
	}
	for _, n := range a.nodes {
		n.waitReady(t, time.Now())
	}
	a.admin = kadm.NewClient(newClient(t, a.nodes[0], a.clientOptions()...))
	if _, err := a.admin.CreateTopics(testContext(t), killPartitions, 3, nil, killTopics...); err != nil {
		t.Fatal(err)
	}
	return a
}

// clientOptions seeds a client with all brokers and sets short timeouts.
func (a *netnsCluster) clientOptions() []kgo.Opt {
	return []kgo.Opt{
		kgo.SeedBrokers("10.0.0.1:9092", "10.0.0.2:9092", "10.0.0.3:9092"), kgo.DialTimeout(time.Second),
		kgo.ProduceRequestTimeout(time.Second), kgo.RequestTimeoutOverhead(time.Second),
	}
}

// ip runs ip(8).
func (a *netnsCluster) ip(format string, arguments ...any) {
	a.t.Helper()
	args := strings.Fields(fmt.Sprintf(format, arguments...))
	if out, err := exec.Command("ip", args...).CombinedOutput(); err != nil {
		a.t.Fatalf("ip %s: %v: %s", strings.Join(args, " "), err, out)
	}
}

// launch starts a broker in its namespace.
func (a *netnsCluster) launch(at int) *broker {
	a.t.Helper()
	file := filepath.Join(a.dir, fmt.Sprintf("server%d.properties", at+1))
	text := fmt.Sprintf(`process.roles=broker,controller
node.id=%d
controller.quorum.voters=1@10.0.0.1:9093,2@10.0.0.2:9093,3@10.0.0.3:9093
controller.listener.names=CONTROLLER
listeners=PLAINTEXT://10.0.0.%d:9092,CONTROLLER://10.0.0.%d:9093
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT
log.dirs=%s
min.insync.replicas=2
# so that the test need not wait for long
broker.session.timeout.ms=1500
broker.heartbeat.interval.ms=300
replica.lag.time.max.ms=3000
`, at+1, at+1, at+1, filepath.Join(a.dir, fmt.Sprint("data", at+1)))
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		a.t.Fatal(err)
	}
	b := &broker{readyFile: filepath.Join(a.t.TempDir(), "ready")}
	b.process = startProcess(a.t, exec.Command("nsenter", fmt.Sprintf("--net=/run/netns/machine%d", at+1),
		binaryPath(a.t), "start", "--config", file, "--ready-file", b.readyFile))
	return b
}

func (a *netnsCluster) signal(at int, signal syscall.Signal) {
	a.t.Helper()
	if err := a.nodes[at].cmd.Process.Signal(signal); err != nil {
		a.t.Fatal(err)
	}
}

// waitProgress waits until every writer has had more records acknowledged.
func (a *netnsCluster) waitProgress(without string) {
	a.t.Helper()
	start := time.Now()
	for _, w := range a.writers {
		for before := w.acked.Load(); w.acked.Load() < before+100; pollSleep() {
			if time.Since(start) > waitTimeout {
				a.t.Fatalf("writer %d made no progress without %s:\n%s", w.id, without, a.logs())
			}
		}
	}
}

// waitInSync waits until all replicas are in sync, and returns the index of the broker that leads
// partition 0 of longLivedTopic.
func (a *netnsCluster) waitInSync() (leader int) {
	a.t.Helper()
	for start := time.Now(); time.Since(start) < waitTimeout; time.Sleep(20 * time.Millisecond) {
		topics, err := a.admin.ListTopics(testContext(a.t), killTopics...)
		if err != nil {
			continue
		}
		leader = int(topics[longLivedTopic].Partitions[0].Leader) - 1
		inSync := leader >= 0
		for _, topic := range killTopics {
			for _, p := range topics[topic].Partitions {
				inSync = inSync && p.Leader > 0 && len(p.ISR) == 3
			}
			inSync = inSync && len(topics[topic].Partitions) == killPartitions
		}
		if inSync && a.leadersAgree() {
			return leader
		}
	}
	a.t.Fatalf("the replicas are not all in sync:\n%s", a.logs())
	return 0
}

// leadersAgree reports whether all brokers name the same leaders. A broker that was isolated
// briefly has stale metadata, and still serves partitions that others now lead.
func (a *netnsCluster) leadersAgree() bool {
	a.t.Helper()
	var views [3]string
	for i := range views {
		request := kmsg.NewPtrMetadataRequest()
		for _, name := range killTopics {
			topic := kmsg.NewMetadataRequestTopic()
			topic.Topic = kmsg.StringPtr(name)
			request.Topics = append(request.Topics, topic)
		}
		response, err := request.RequestWith(testContext(a.t), a.writers[0].client.Broker(i+1))
		if err != nil {
			return false
		}
		for _, topic := range response.Topics {
			for _, p := range topic.Partitions {
				views[i] += fmt.Sprintln(*topic.Topic, p.Partition, p.Leader, p.LeaderEpoch)
			}
		}
	}
	return views[0] == views[1] && views[1] == views[2]
}

// controller returns the index of the active controller.
func (a *netnsCluster) controller() int {
	a.t.Helper()
	request := kmsg.NewPtrDescribeQuorumRequest()
	topic := kmsg.NewDescribeQuorumRequestTopic()
	topic.Topic, topic.Partitions = "__cluster_metadata", []kmsg.DescribeQuorumRequestTopicPartition{{}}
	request.Topics = append(request.Topics, topic)
	response, err := request.RequestWith(testContext(a.t), a.writers[0].client)
	if err != nil || len(response.Topics) != 1 || response.Topics[0].Partitions[0].ErrorCode != 0 {
		a.t.Fatalf("DescribeQuorum: %+v, %v", response, err)
	}
	return int(response.Topics[0].Partitions[0].LeaderID) - 1
}

func (a *netnsCluster) logs() (text string) {
	for i, n := range a.nodes {
		text += fmt.Sprintf("broker %d said:\n%s\n", i+1, n.stderr())
	}
	return text
}
