//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/fuzz/harness"
)

// shortSessions makes the controller fence a broker sooner.
const shortSessions = "broker.session.timeout.ms=1500\nbroker.heartbeat.interval.ms=300\n"

// cluster is three processes with the IDs 1 to 3, each a broker and a controller.
type cluster struct {
	t        testing.TB
	dir      string
	seeds    []string
	nodes    []*broker
	commands [3][]string // what precedes "start"
	admin    *kadm.Client
	timeout  time.Duration // of await
}

// newCluster returns a stopped cluster on loopback. The configs are lines of a config file.
func newCluster(t testing.TB, configs ...string) *cluster {
	t.Helper()
	addresses, err := harness.Addresses(6)
	must(t, err)
	return newClusterAt(t, t.TempDir(), addresses[:3], addresses[3:], configs...)
}

func newClusterAt(t testing.TB, dir string, seeds, controllers []string, configs ...string) *cluster {
	t.Helper()
	c := &cluster{t: t, dir: dir, seeds: seeds, nodes: make([]*broker, 3), timeout: waitTimeout}
	for i, address := range seeds {
		id := int32(i + 1)
		lines := slices.Concat(harness.QuorumConfigs(id, address, controllers), configs, []string{
			"process.roles=broker,controller", "log.dirs=" + c.dataDir(id),
			"listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT\n",
		})
		must(t, os.WriteFile(c.configFile(id), []byte(strings.Join(lines, "\n")), 0o600))
		c.commands[i] = []string{binaryPath(t)}
	}
	return c
}

func (c *cluster) node(id int32) *broker   { return c.nodes[id-1] }
func (c *cluster) dataDir(id int32) string { return filepath.Join(c.dir, fmt.Sprint("data", id)) }

func (c *cluster) configFile(id int32) string { return c.dataDir(id) + ".properties" }

// start starts the nodes, and waits until they are ready.
func (c *cluster) start(ids ...int32) *cluster {
	c.t.Helper()
	c.launch(ids...)
	for _, id := range ids {
		c.node(id).waitReady(c.t)
	}
	return c
}

// launch starts the nodes, and does not wait until they are ready.
func (c *cluster) launch(ids ...int32) {
	c.t.Helper()
	for _, id := range ids {
		args := slices.Concat(c.commands[id-1], []string{"start", "--config", c.configFile(id)})
		c.nodes[id-1] = launch(c.t, exec.Command(args[0], args[1:]...))
	}
}

// stop stops the nodes cleanly, one after the other.
func (c *cluster) stop(ids ...int32) {
	c.t.Helper()
	for _, id := range ids {
		c.node(id).stop(c.t)
	}
}

func (c *cluster) kill(ids ...int32) {
	for _, id := range ids {
		c.node(id).Kill()
	}
}

func (c *cluster) stderr() (text string) {
	for i, n := range c.nodes {
		text += fmt.Sprintf("== log of broker %d\n%s\n", i+1, n.stderr())
	}
	return text
}

// client returns a client that is seeded with all brokers. The first one is also the admin client.
func (c *cluster) client(options ...kgo.Opt) *kgo.Client {
	c.t.Helper()
	client := newClient(c.t, c.nodes[0], append(options, kgo.SeedBrokers(c.seeds...))...)
	if c.admin == nil {
		c.admin = kadm.NewClient(client)
	}
	return client
}

// createTopic creates a topic, and waits until every node has it: only the node that acknowledges
// the creation is sure to.
func (c *cluster) createTopic(name string, partitions, replicas int, configs ...string) {
	c.t.Helper()
	createTopic(c.t, c.node(1), name, partitions, replicas, configs...)
	client := newClient(c.t, c.node(1), kgo.SeedBrokers(c.seeds...))
	defer client.Close()
	for i, node := range client.SeedBrokers() {
		waitFor(c.t, c, fmt.Sprintf("topic %s at node %d", name, i+1), func() bool {
			request := &kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: &name}}}
			response, err := request.RequestWith(testContext(c.t), node)
			return err == nil && len(response.Topics) == 1 && len(response.Topics[0].Partitions) == partitions
		})
	}
}

func isInSync(p kadm.PartitionDetail) bool { return len(p.ISR) == 3 }

// await waits until all partitions of the topics have a leader and satisfy the condition, and returns
// the leader of partition 0 of the first topic. No topics means all, including the internal ones.
func (c *cluster) await(what string, condition func(kadm.PartitionDetail) bool, names ...string) (leader int32) {
	c.t.Helper()
	err := harness.Poll(context.Background(), 20*time.Millisecond, c.timeout, func() error {
		topics, err := c.admin.ListTopicsWithInternal(testContext(c.t), names...)
		if err != nil || len(topics) < max(len(names), 1) {
			return fmt.Errorf("listed %d topics (error: %v)", len(topics), err)
		}
		for _, topic := range topics {
			if len(topic.Partitions) == 0 {
				return fmt.Errorf("topic %s has no partitions (error: %v)", topic.Topic, topic.Err)
			}
			for _, p := range topic.Partitions {
				if p.Leader < 1 || !condition(p) {
					return fmt.Errorf("%+v", p)
				}
			}
		}
		if len(names) > 0 {
			leader = topics[names[0]].Partitions[0].Leader
		}
		return nil
	})
	if err != nil {
		c.t.Fatalf("waiting for %s: %v\n%s", what, err, c.stderr())
	}
	return leader
}

// controller returns the ID of the active controller.
func (c *cluster) controller(client *kgo.Client) int32 {
	c.t.Helper()
	request := &kmsg.DescribeQuorumRequest{Topics: []kmsg.DescribeQuorumRequestTopic{{
		Topic: "__cluster_metadata", Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{}},
	}}}
	response, err := request.RequestWith(testContext(c.t), client)
	if err != nil || len(response.Topics) != 1 {
		c.t.Fatalf("DescribeQuorum: %+v, %v", response, err)
	}
	p := response.Topics[0].Partitions[0]
	if p.ErrorCode != 0 || p.LeaderID < 1 {
		c.t.Fatalf("DescribeQuorum: %+v", p)
	}
	return p.LeaderID
}
