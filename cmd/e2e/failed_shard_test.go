//go:build e2e && unix

package e2e

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"net/http"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/fuzz/harness"
)

var widePartitions = flag.Int("wide.partitions", 100, "how many more partitions one broker has in TestEveryCommandWithAFailedShard")

// outcome is an exit code, and a pattern for stdout followed by stderr.
type outcome struct {
	code    int
	pattern string
}

// shardCase is a command line and its outcomes. In the cluster, broker 3 alone has orders[1], the
// coordinator of the group a and all transaction coordinators. The group b is on broker 1.
type shardCase struct {
	line    string
	healthy outcome // while broker 3 runs; only for commands that list or describe
	failed  outcome // after it has stopped
}

const (
	noGroups       = `__consumer_offsets\[1\] has no leader`
	noTransactions = `__transaction_state\[0\] has no leader`
	noLeader       = `orders\[1\]: LEADER_NOT_AVAILABLE`
	noCoordinator  = `COORDINATOR_NOT_AVAILABLE`
)

// shardCases has every command that talks to a cluster. One that succeeds without broker 3 must not
// depend on it, or must show that it is down. LAST stands for the last of the additional topics.
var shardCases = []shardCase{
	{"topic create fresh -r 1", outcome{}, outcome{exitOK, ""}},
	{"topic list", outcome{exitOK, "LAST"}, outcome{exitOK, `(?s)orders .*LAST`}},
	{"topic describe", outcome{exitOK, "LAST"}, outcome{exitFailed, `(?s)1 +none +3 .* - +-\n.*LAST.*the list is incomplete`}},
	{"topic alter orders --partitions 3", outcome{}, outcome{exitUsage, "cannot tell whether Kafka Streams.*" + noGroups}},
	{"topic trim orders --to end --yes", outcome{}, outcome{exitFailed, noLeader}},
	{"topic size", outcome{exitOK, "LAST +10 +0"}, outcome{exitFailed, `(?s)orders +2 +>=[1-9].*incomplete: broker 3: it is offline`}},
	{"topic size orders --partitions", outcome{}, outcome{exitFailed, `orders +1 +1 +unknown`}},
	{"topic size orders --partitions --output json", outcome{}, outcome{exitFailed, `"missing_replicas":1,"bytes":null`}},
	{"topic delete fresh --yes", outcome{}, outcome{exitOK, ""}},
	{"topic restore orders --as copy -r 1 --from DIR/backup --timeout 10s", outcome{}, outcome{exitFailed, noGroups}},
	{"topic copy orders second -r 1 --timeout 10s", outcome{}, outcome{exitFailed, "LEADER_NOT_AVAILABLE|leader"}},
	{"produce orders -p 1 -f DIR/line", outcome{}, outcome{exitFailed, "LEADER_NOT_AVAILABLE"}},
	{"consume orders|wide-.* --pattern -e", outcome{exitOK, "record"}, outcome{exitFailed, noLeader}},
	{"group list", outcome{exitOK, `(?s)\na .*\nb .*LAST`}, outcome{exitFailed, `(?s)\nb .* unknown\n.*` + noGroups}},
	{"group describe", outcome{exitOK, "LAST"}, outcome{exitFailed, noGroups}},
	{"group describe b", outcome{}, outcome{exitFailed, `(?s)lag unknown.*` + noLeader}},
	{"group stuck b", outcome{exitOK, "no active"}, outcome{exitOK, "no active"}}, // only a leader has deliveries
	{"group reset b --topic orders --to end --yes", outcome{}, outcome{exitFailed, "LEADER_NOT_AVAILABLE"}},
	{"group delete a --yes", outcome{}, outcome{exitFailed, noCoordinator}},
	{"transaction list", outcome{exitOK, "checkout"}, outcome{exitFailed, noTransactions}},
	{"transaction describe", outcome{exitOK, "TOPIC"}, outcome{exitFailed, "the list is incomplete"}},
	{"transaction abort checkout --yes", outcome{}, outcome{exitFailed, noCoordinator}},
	{"client list", outcome{exitOK, "."}, outcome{exitOK, "."}}, // a broker that is down has no clients
	{"cluster status", outcome{exitOK, "."}, outcome{exitViolation, "orders"}},
	{"cluster quorum", outcome{exitOK, "."}, outcome{exitOK, "."}},
	{"cluster verify orders", outcome{exitFailed, "0 inconclusive, 2 unreplicated"}, outcome{exitFailed, "1 inconclusive"}},
	{"cluster check-rollout --brokers 3 --voters 3", outcome{}, outcome{exitViolation, "broker 3"}},
	{"cluster reassign orders --drain 3 --yes", outcome{}, outcome{exitFailed, "--allow"}},
	{"cluster reassign --status", outcome{exitOK, "."}, outcome{exitOK, "."}},
	{"cluster elect orders", outcome{}, outcome{exitFailed, `orders\[1\]`}},
	{"cluster accept-loss orders --dry-run", outcome{}, outcome{exitOK, "nothing to accept"}},
	{"cluster confirm-recovery --dry-run", outcome{}, outcome{exitOK, "."}},
	{"cluster feature list", outcome{exitOK, "metadata.version"}, outcome{exitOK, "metadata.version"}},
	{"cluster feature upgrade --dry-run", outcome{}, outcome{exitOK, ""}},
	{"cluster feature downgrade share.version=0 --dry-run", outcome{}, outcome{exitOK, ""}},
	{"cluster voter add 3", outcome{}, outcome{exitFailed, "already a voter"}},
	{"cluster voter remove 1", outcome{}, outcome{exitFailed, "no live majority"}},
	{"config describe --topic LAST", outcome{exitOK, "retention.ms"}, outcome{exitOK, "retention.ms"}},
	{"config describe --broker 3", outcome{}, outcome{exitFailed, "broker"}},
	{"config describe node.id", outcome{exitOK, "node.id"}, outcome{exitFailed, "(?s)node.id.*incomplete: broker 3"}},
	{"config alter --topic orders --set retention.ms=-1", outcome{}, outcome{exitOK, ""}},
	{"user create alice", outcome{}, outcome{exitOK, ""}},
	{"user list", outcome{exitOK, "."}, outcome{exitOK, "alice"}},
	{"user password alice", outcome{}, outcome{exitOK, ""}},
	{"user delete alice --yes", outcome{}, outcome{exitOK, ""}},
	{"user apply --user bob=DIR/line --no-acls --yes", outcome{}, outcome{exitOK, ""}},
	{"acl allow carol read orders --yes", outcome{}, outcome{exitOK, ""}},
	{"acl deny carol write orders --yes", outcome{}, outcome{exitOK, ""}},
	{"acl list", outcome{}, outcome{exitOK, "carol"}},
	{"acl explain carol read orders", outcome{}, outcome{exitOK, "."}},
	{"acl remove carol --yes", outcome{}, outcome{exitOK, ""}},
	{"quota set --user carol --produce 1000000", outcome{}, outcome{exitOK, ""}},
	{"quota list", outcome{}, outcome{exitOK, "carol"}},
	{"quota remove --user carol", outcome{}, outcome{exitOK, ""}},
	{"migrate check", outcome{exitOK, "checked 3 brokers"}, outcome{exitFailed, noGroups}},
	{"migrate verify --topics orders", outcome{exitViolation, "2 groups"}, outcome{exitFailed, `(?s)INCOMPLETE.*` + noGroups}},
	{"backup create --to DIR/second --timeout 10s", outcome{}, outcome{exitFailed, "leader"}},
	{"verify --input orders --output LAST", outcome{}, outcome{exitFailed, "LEADER_NOT_AVAILABLE"}},
	{"stress --duration 1s -r 3 --timeout 10s", outcome{}, outcome{exitFailed, "inconclusive"}},
	{"bench produce --duration 1s --replication-factor 3", outcome{}, outcome{exitOK, "throughput"}},
	{"cluster unregister 3", outcome{}, outcome{exitOK, "still assigned"}},
}

// shardServers are the commands that serve HTTP, and so have no exit code to check.
var shardServers = []string{"console", "schema-registry"}

func TestShardCasesHaveEveryCommand(t *testing.T) {
	// The page is generated from the commands, and a test keeps it fresh.
	sections := regexp.MustCompile(`(?m)^#{2,} `).Split(readFile("../../docs/COMMANDS.md"), -1)
	clusterFlag, found := regexp.MustCompile(`(?m)^ +(-b, --bootstrap-server|--source) `), 0
	for _, section := range sections {
		command, _, _ := strings.Cut(section, "\n")
		if !clusterFlag.MatchString(section) {
			continue
		}
		found++
		isServer := slices.Contains(shardServers, command)
		if !isServer && !slices.ContainsFunc(shardCases, func(c shardCase) bool { return strings.HasPrefix(c.line+" ", command+" ") }) {
			t.Errorf("barnabas %s talks to a cluster, so add it to shardCases", command)
		}
	}
	if found < len(shardCases)/2 {
		t.Errorf("commands that talk to a cluster: got only %d", found)
	}
}

// shardCluster is the cluster that shardCase describes.
type shardCluster struct {
	*cluster
	target *broker // of migrate verify
	words  *strings.Replacer
}

func TestEveryCommandWithAFailedShard(t *testing.T) {
	t.Parallel()
	c := startShardCluster(t)
	for _, row := range shardCases {
		if row.healthy != (outcome{}) {
			c.check(row.line, row.healthy)
		}
	}
	c.checkWholeRequests()
	c.checkServer("console", "/api/groups", func(body string) bool {
		return strings.Contains(body, c.words.Replace("LAST")) && !strings.Contains(body, `"warnings":["`)
	})

	c.stop(3)
	// Several commands fail only after their timeout, so those that fail run side by side. The others
	// follow in order, because they change the cluster.
	var failing sync.WaitGroup
	for _, row := range shardCases {
		if row.failed.code != exitOK {
			failing.Go(func() { c.check(row.line, row.failed) })
		}
	}
	failing.Wait()
	for _, row := range shardCases {
		if row.failed.code == exitOK {
			c.check(row.line, row.failed)
		}
	}
	c.checkServer("console", "/api/groups", func(body string) bool { return strings.Contains(body, "some groups have no coordinator") })
}

// The registry needs a cluster of its own, because with an authorizer it requires SASL.
func TestRegistryWithAFailedShard(t *testing.T) {
	t.Parallel()
	c := &shardCluster{cluster: newCluster(t).start(1, 2, 3)}
	c.timeout = waitTimeout
	c.client()
	c.checkServer("schema-registry", "/subjects", func(body string) bool { return strings.TrimSpace(body) == "[]" })
	newProcedure(t, c.node(1)).run("cluster", "reassign", "_schemas", "--to", "3", "-r", "1", "--allow", "min-isr", "--yes")
	c.stop(3)
	c.checkServer("schema-registry", "/subjects", func(body string) bool { return strings.Contains(body, "error_code") })
}

func startShardCluster(t *testing.T) *shardCluster {
	const authorizer, superUser = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:ANONYMOUS"
	c := &shardCluster{cluster: newCluster(t, "offsets.topic.num.partitions=2", "transaction.state.log.num.partitions=1",
		authorizer, superUser,
	).start(1, 2, 3), target: startBroker(t, t.TempDir(), "--set", authorizer, "--set", superUser)}
	c.timeout = waitTimeout + time.Duration(*widePartitions)*5*time.Millisecond
	client, p := c.client(), newProcedure(t, c.node(1))
	c.createTopic("orders", 2, 1)
	createTopic(t, c.target, "orders", 2, 1)
	line := p.fileWith("a-record-or-a-password\n")
	dir := filepath.Dir(line)
	for partition, group := range []string{"a", "b"} {
		p.run("produce", "orders", "-p", fmt.Sprint(partition), "-f", line)
		p.run("group", "reset", group, "--topic", "orders", "--to", "0", "--yes")
	}
	producer, err := kgo.NewClient(kgo.SeedBrokers(c.seeds...), kgo.TransactionalID("checkout"))
	must(t, err)
	defer producer.Close()
	_, _, err = producer.ProducerID(testContext(t))
	must(t, err)
	p.run("backup", "create", "--to", filepath.Join(dir, "backup"))
	p.run("cluster", "reassign", "orders:0", "__consumer_offsets:0", "--to", "1", "-r", "1", "--allow", "min-isr", "--yes")
	p.run("cluster", "reassign", "orders:1", "__consumer_offsets:1", "__transaction_state", "--to", "3", "-r", "1", "--allow", "min-isr", "--yes")

	var topics []string
	for i := range max(*widePartitions/partitionsPerWideTopic, 1) {
		topics = append(topics, fmt.Sprintf("wide-%05d", i))
	}
	c.words = strings.NewReplacer("DIR/line", line, "DIR", dir, "LAST", topics[len(topics)-1])
	for names := range slices.Chunk(topics, 100) {
		c.createOnFirstBroker(client, names)
	}
	c.await("the leaders", func(kadm.PartitionDetail) bool { return true }, topics[len(topics)-1])
	for names := range slices.Chunk(topics, 10) {
		offsets := make(kadm.Offsets)
		for _, name := range names {
			for n := range int32(partitionsPerWideTopic) {
				offsets.AddOffset(name, n, 0, -1)
			}
		}
		waitFor(t, c, "a commit", func() bool { // the coordinator may not have the topics yet
			return c.admin.CommitAllOffsets(t.Context(), "of-"+names[len(names)-1], offsets) == nil
		})
	}
	return c
}

const partitionsPerWideTopic = 10

// createOnFirstBroker puts all partitions on one broker, so that one request can name them all.
func (c *shardCluster) createOnFirstBroker(client *kgo.Client, names []string) {
	request := kmsg.NewPtrCreateTopicsRequest()
	for _, name := range names {
		topic := kmsg.CreateTopicsRequestTopic{Topic: name, NumPartitions: -1, ReplicationFactor: -1}
		for n := range int32(partitionsPerWideTopic) {
			topic.ReplicaAssignment = append(topic.ReplicaAssignment, kmsg.CreateTopicsRequestTopicReplicaAssignment{Partition: n, Replicas: []int32{1}})
		}
		request.Topics = append(request.Topics, topic)
	}
	response, err := request.RequestWith(c.t.Context(), client)
	must(c.t, err)
	for _, topic := range response.Topics {
		must(c.t, kerr.ErrorForCode(topic.ErrorCode))
	}
}

// check runs a command line. It may be called concurrently.
func (c *shardCluster) check(line string, want outcome) {
	args := strings.Fields(c.words.Replace(line))
	if strings.HasPrefix(line, "migrate verify") {
		args = append(args, "--source", c.seeds[0], "--target", c.target.address())
	} else {
		args = append(args, "-b", c.seeds[0])
	}
	ctx, cancel := context.WithTimeout(c.t.Context(), 4*c.timeout) // a command retries for 30 s
	defer cancel()
	var stdout, stderr strings.Builder
	command, began := exec.CommandContext(ctx, binaryPath(c.t), args...), time.Now()
	command.Dir, command.Stdout, command.Stderr = c.dir, &stdout, &stderr
	err := command.Run()
	code := command.ProcessState.ExitCode()
	c.t.Logf("%s: exit code %d after %.1f s: %.300s", line, code, time.Since(began).Seconds(), strings.TrimSpace(stderr.String()))
	if code != want.code || !regexp.MustCompile(c.words.Replace(want.pattern)).MatchString(stdout.String()+stderr.String()) {
		c.t.Errorf("%s: got exit code %d (%v), want %d and a match for %s\n%.1500s\n%.1500s", line, code, err, want.code, want.pattern, &stdout, &stderr)
	}
}

// checkWholeRequests names all partitions in one request, as Kafka's tools do.
func (c *shardCluster) checkWholeRequests() {
	ctx := c.t.Context()
	topics, err := c.admin.ListTopics(ctx)
	must(c.t, err)
	offsets, err := c.admin.ListEndOffsets(ctx, topics.Names()...)
	must(c.t, errors.Join(err, offsets.Error()))
	_, err = c.admin.DescribeAllLogDirs(ctx, topics.TopicsSet())
	must(c.t, err)
	_, err = c.admin.DescribeProducers(ctx, topics.TopicsSet())
	must(c.t, err)
	_, err = c.admin.DescribeTopicConfigs(ctx, topics.Names()...)
	must(c.t, err)
	_, err = c.admin.ListPartitionReassignments(ctx, topics.TopicsSet())
	must(c.t, err)
	_, err = c.admin.ElectLeaders(ctx, kadm.ElectPreferredReplica, topics.TopicsSet())
	must(c.t, err)
}

// checkServer starts a command that serves HTTP, and waits for a response that is accepted.
func (c *shardCluster) checkServer(command, path string, accepts func(body string) bool) {
	address := fmt.Sprint("127.0.0.1:", freePorts(c.t, 1)[0])
	server := startCLI(c.t, command, "--listen", address, "-b", c.seeds[0])
	defer server.Kill()
	err := harness.Poll(c.t.Context(), 100*time.Millisecond, c.timeout, func() error {
		response, err := (&http.Client{Timeout: c.timeout}).Get("http://" + address + path)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		if body, _ := io.ReadAll(response.Body); !accepts(string(body)) {
			return fmt.Errorf("got %.500s", body)
		}
		return nil
	})
	if err != nil {
		c.t.Errorf("%s: %s: %v\n%s", command, path, err, server.stderr())
	}
}
