package migrate

import (
	"hash/crc32"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/cli/clitest"
	"barnabas/net/brokertest"
)

const (
	withAuthorizer = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer"
	asSuperUser    = "super.users=User:ANONYMOUS"
	allowEveryone  = "allow.everyone.if.no.acl.found=true"
)

// testCluster is a broker with a client.
type testCluster struct {
	*kadm.Client
	t       *testing.T
	address string
	client  *kgo.Client
	login   []kgo.Opt
}

func startCluster(t *testing.T, configs ...string) *testCluster {
	return startClusterAs(t, nil, configs...)
}

func startClusterAs(t *testing.T, login []kgo.Opt, configs ...string) *testCluster {
	configs = append(configs, "offsets.topic.num.partitions=1", "transaction.state.log.num.partitions=1")
	// Only the tests remove records.
	configs = append(configs, "log.cleaner.backoff.ms=3600000", "log.initial.task.delay.ms=3600000")
	c := &testCluster{t: t, login: login, address: brokertest.Start(t, configs...).Address()}
	c.client = c.newClient()
	c.Client = kadm.NewClient(c.client)
	return c
}

func (c *testCluster) newClient(options ...kgo.Opt) *kgo.Client {
	options = append(options, c.login...)
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(c.address), kgo.ProducerLinger(0),
		kgo.MetadataMinAge(10*time.Millisecond), kgo.RecordPartitioner(kgo.ManualPartitioner()))...)
	c.check(err)
	c.t.Cleanup(client.Close)
	return client
}

func (c *testCluster) check(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *testCluster) createTopic(name string, partitions int32, configs ...string) {
	c.t.Helper()
	values := make(map[string]*string)
	for _, config := range configs {
		name, value, _ := strings.Cut(config, "=")
		values[name] = &value
	}
	_, err := c.CreateTopic(c.t.Context(), partitions, 1, values, name)
	c.check(err)
}

var anHourAgo = time.Now().Add(-time.Hour)

// parseRecord parses [KEY=]VALUE[/HEADER][@]. An empty value is null. Equal words have equal
// timestamps, and @ makes the timestamp later.
func parseRecord(topic, word string) *kgo.Record {
	word, isLate := strings.CutSuffix(word, "@")
	word, header, hasHeader := strings.Cut(word, "/")
	r := &kgo.Record{Topic: topic, Timestamp: anHourAgo.Add(time.Duration(crc32.ChecksumIEEE([]byte(word))%1000) * time.Millisecond)}
	if isLate {
		r.Timestamp = r.Timestamp.Add(time.Second)
	}
	if hasHeader {
		r.Headers = []kgo.RecordHeader{{Key: "h", Value: []byte(header)}}
	}
	if key, value, hasKey := strings.Cut(word, "="); hasKey {
		r.Key, word = []byte(key), value
	}
	if word != "" {
		r.Value = []byte(word)
	}
	return r
}

// write appends to partition 0. Each word is a record, a transaction with one record that commits
// (+RECORD), aborts (-RECORD) or stays open (?RECORD), or | to delete the records so far.
func (c *testCluster) write(topic, words string) {
	c.t.Helper()
	ctx := c.t.Context()
	for word := range strings.FieldsSeq(words) {
		switch word[0] {
		case '|':
			var end kadm.Offsets
			end.AddOffset(topic, 0, -1, -1)
			deleted, err := c.DeleteRecords(ctx, end)
			c.check(err)
			c.check(deleted.Error())
		case '+', '-', '?':
			producer := c.newClient(kgo.TransactionalID(topic))
			c.check(producer.BeginTransaction())
			c.check(producer.ProduceSync(ctx, parseRecord(topic, word[1:])).FirstErr())
			if word[0] != '?' {
				c.check(producer.EndTransaction(ctx, word[0] == '+'))
				_, _, err := c.newClient(kgo.TransactionalID(topic)).ProducerID(ctx) // waits for the marker
				c.check(err)
			}
		default:
			c.check(c.client.ProduceSync(ctx, parseRecord(topic, word)).FirstErr())
		}
	}
}

func (c *testCluster) commit(group, topic string, offset int64) {
	c.t.Helper()
	var offsets kadm.Offsets
	offsets.AddOffset(topic, 0, offset, -1)
	c.check(c.CommitAllOffsets(c.t.Context(), group, offsets))
}

// joinStreamsGroup adds a member that reads the topic. The member is static if it has an instance
// ID.
func (c *testCluster) joinStreamsGroup(group, topic string, instanceID *string) {
	c.t.Helper()
	c.commit(group, topic, 0) // waits for the coordinator
	request := kmsg.NewPtrStreamsGroupHeartbeatRequest()
	request.Group, request.MemberID, request.InstanceID = group, "thread", instanceID
	request.ProcessID, request.RebalanceTimeoutMillis = new("process"), 1000
	request.ActiveTasks, request.StandbyTasks, request.WarmupTasks = []kmsg.TaskIDs{}, []kmsg.TaskIDs{}, []kmsg.TaskIDs{}
	request.Topology = &kmsg.StreamsGroupHeartbeatRequestTopology{
		Subtopologies: []kmsg.StreamsGroupHeartbeatRequestTopologySubtopology{{SubtopologyID: "0", SourceTopics: []string{topic}}},
	}
	response, err := request.RequestWith(c.t.Context(), c.client.SeedBrokers()[0]) // franz-go does not route it
	c.check(err)
	c.check(kerr.ErrorForCode(response.ErrorCode))
}

func (c *testCluster) allowRead(user, topic string) {
	c.t.Helper()
	_, err := c.CreateACLs(c.t.Context(), kadm.NewACLs().Allow("User:"+user).AllowHosts("*").Topics(topic).
		ResourcePatternType(kadm.ACLPatternLiteral).Operations(kadm.OpRead))
	c.check(err)
}

// createACL creates an ACL for all operations.
func (c *testCluster) createACL(b *kadm.ACLBuilder) {
	c.t.Helper()
	results, err := c.CreateACLs(c.t.Context(), b.Operations(kadm.OpAll))
	c.check(err)
	c.check(results[0].Err)
}

func (c *testCluster) useLogAppendTime(topic string) {
	c.t.Helper()
	_, err := c.AlterTopicConfigs(c.t.Context(), []kadm.AlterConfig{{Name: "message.timestamp.type", Value: new("LogAppendTime")}}, topic)
	c.check(err)
}

// run runs barnabas migrate.
func run(args []string) (code int, output string) {
	p := clitest.New(Command())
	p.Dial = cli.DialTCP
	code = p.Run(append([]string{"migrate"}, args...))
	return code, p.Out.String() + p.Err.String()
}

// expect runs barnabas migrate, and checks its exit code and that its output contains each text.
func expect(t *testing.T, args []string, code int, texts ...string) string {
	t.Helper()
	got, output := run(args)
	if got != code {
		t.Errorf("exit code: got %d, want %d\n%s", got, code, output)
	}
	for _, text := range texts {
		if !strings.Contains(output, text) {
			t.Errorf("%q is missing from:\n%s", text, output)
		}
	}
	return output
}

func verifyArgs(source, target *testCluster, more ...string) []string {
	return append([]string{"verify", "--source", source.address, "--target", target.address}, more...)
}
