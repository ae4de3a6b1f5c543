//go:build e2e

package e2e

import (
	"flag"
	"fmt"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// .ci/parts/52-cluster runs one round. To run more:
//
//	unshare --user --map-root-user --net --mount \
//	  go test -tags e2e ./cmd/e2e -run '^TestClusterApart$' -count=1 -v -timeout 1h -cluster.rounds 20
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
			target       func() int32
			inject, heal func(id int32)
		}{
			{"killed", a.waitInSync, func(id int32) { a.kill(id) }, func(id int32) { a.start(id) }},
			{
				"frozen", func() int32 { return a.controller(a.writers[0].client) },
				func(id int32) { a.node(id).signal(t, syscall.SIGSTOP) }, func(id int32) { a.node(id).signal(t, syscall.SIGCONT) },
			},
			{"cut off", a.waitInSync, func(id int32) { a.ip("link set wire%d down", id) }, func(id int32) { a.ip("link set wire%d up", id) }},
		} {
			id := way.target()
			start := time.Now()
			way.inject(id)
			a.waitProgress(fmt.Sprintf("broker %d, which is %s", id, way.name))
			took := time.Since(start)
			way.heal(id)
			a.waitInSync()
			t.Logf("broker %d was %s: the others acknowledged after %v, and all replicas were in sync again after %v",
				id, way.name, took.Round(time.Millisecond), time.Since(start).Round(time.Millisecond))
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
	a.history.requireLinearizable()
	t.Logf("%d records acknowledged, %d read", a.history.ackedCount(), a.history.readCount)
}

// netnsCluster is three brokers in separate network namespaces, connected by a bridge.
type netnsCluster struct {
	*cluster
	history *history
	writers []*writer
}

func newNetnsCluster(t *testing.T) *netnsCluster {
	a := &netnsCluster{history: newHistory(t), cluster: newClusterAt(t, t.TempDir(),
		[]string{"10.0.0.1:9092", "10.0.0.2:9092", "10.0.0.3:9092"}, []string{"10.0.0.1:9093", "10.0.0.2:9093", "10.0.0.3:9093"},
		shortSessions, "min.insync.replicas=2", "replica.lag.time.max.ms=3000")}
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
		a.commands[i-1] = []string{"nsenter", fmt.Sprint("--net=/run/netns/machine", i), binaryPath(t)}
	}
	a.start(1, 2, 3).client(a.clientOptions()...)
	if _, err := a.admin.CreateTopics(testContext(t), killPartitions, 3, nil, killTopics...); err != nil {
		t.Fatal(err)
	}
	return a
}

// clientOptions seeds a client with all brokers and sets short timeouts.
func (a *netnsCluster) clientOptions() []kgo.Opt {
	return []kgo.Opt{
		kgo.SeedBrokers(a.seeds...), kgo.DialTimeout(time.Second),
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

// waitProgress waits until every writer has had more records acknowledged.
func (a *netnsCluster) waitProgress(without string) {
	a.t.Helper()
	for _, w := range a.writers {
		before := w.acked.Load()
		waitFor(a.t, a, fmt.Sprintf("progress of writer %d without %s", w.id, without), func() bool { return w.acked.Load() >= before+100 })
	}
}

// waitInSync waits until all replicas are in sync, and returns the leader of partition 0 of
// longLivedTopic.
func (a *netnsCluster) waitInSync() (leader int32) {
	a.t.Helper()
	waitFor(a.t, a, "agreement on the leaders", func() bool {
		leader = a.await("full ISRs", isInSync, killTopics...)
		return a.leadersAgree()
	})
	return leader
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
