package migrate

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"pgregory.net/rapid"

	"barnabas/cmd/internal/cli"
	"barnabas/fuzz/sample"
)

// topicState is what one cluster has of a topic, and of the group with the same name.
type topicState struct {
	configs       []string
	records       []string // see parseRecord
	start, offset int      // offset is -1 if the group has none
	allowed       []string // the users in ACLs
	denied        []string
}

func (s topicState) create(c *testCluster, topic string, hasLogAppendTime bool) {
	c.createTopic(topic, 1, s.configs...)
	words, start := slices.Clone(s.records), min(s.start, len(s.records))
	if start > 0 && !slices.Contains(s.configs, "cleanup.policy=compact") {
		words = slices.Insert(words, start, "|")
	}
	c.write(topic, strings.Join(words, " "))
	if hasLogAppendTime {
		c.useLogAppendTime(topic)
	}
	if s.offset >= 0 {
		c.commit(topic, topic, int64(s.offset))
	}
	for _, user := range s.allowed {
		c.allowRead(user, topic)
	}
	for _, user := range s.denied {
		c.createACL(kadm.NewACLs().Deny("User:" + user).Topics(topic).ResourcePatternType(kadm.ACLPatternLiteral))
	}
}

// drawCopy returns a topic with few distinct records, and a copy with up to two faults.
func drawCopy(t *rapid.T) (source, target topicState, isFaithful bool) {
	word := rapid.SampledFrom([]string{"k=1", "k=1@", "k=2", "l=1", "l=1/h", "k="})
	users := rapid.SliceOfN(rapid.SampledFrom([]string{"app", "other"}), 0, 1)
	between := func(low, high int, label string) int { return rapid.IntRange(low, high).Draw(t, label) }
	source.configs = []string{
		"cleanup.policy=" + rapid.SampledFrom([]string{"delete", "compact,delete", "compact"}).Draw(t, "policy"),
		rapid.SampledFrom([]string{"retention.ms=60000", "retention.bytes=1", "min.compaction.lag.ms=86400000"}).Draw(t, "limit"),
	}
	source.records = rapid.SliceOfN(word, 2, 8).Draw(t, "records")
	n := len(source.records)
	source.start, source.offset, source.allowed = between(0, n, "start"), between(-1, n, "offset"), users.Draw(t, "allowed")

	target = source
	failed := between(0, n, "MirrorMaker fails at")
	target.records = slices.Concat(source.records[:failed], source.records[between(0, failed, "and resumes at"):])
	target.start = between(0, source.start, "target start")
	faults := rapid.SliceOfN(rapid.SampledFrom([]string{"deletion", "loss", "offset", "ACLs", "lag", "change"}), 0, 2).Draw(t, "faults")
	for _, fault := range faults {
		i := between(0, len(target.records)-1, "at")
		switch fault {
		case "deletion":
			target.start = i + 1
		case "loss":
			target.records = slices.Delete(target.records, i, i+1)
		case "offset":
			target.offset = i + 1
		case "ACLs":
			target.allowed, target.denied = users.Draw(t, "allowed"), users.Draw(t, "denied")
		case "lag":
			target.records = target.records[:max(i, 1)]
		case "change":
			target.records[i] = word.Draw(t, "record")
		}
	}
	return source, target, len(faults) == 0
}

// consumeAsApp returns what the user app gets from an offset on, with auto.offset.reset=earliest.
func (c *testCluster) consumeAsApp(topic string, offset int64) (records []string) {
	ends, err := c.ListEndOffsets(c.t.Context(), topic)
	c.check(err)
	if offset >= ends[topic][0].Offset { // beyond the log as it was before the final record
		offset = 0
	}
	consumer, err := kgo.NewClient(kgo.SeedBrokers(c.address), kgo.SASL(plain.Auth{User: "app", Pass: "secret"}.AsMechanism()),
		kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: {0: kgo.NewOffset().At(max(offset, 0))}}),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.MetadataMinAge(10*time.Millisecond), kgo.DisableClientMetrics(),
		kgo.DisableFetchSessions())
	c.check(err)
	defer consumer.Close()
	for {
		fetches := consumer.PollFetches(c.t.Context())
		if errors.Is(fetches.Err(), kerr.TopicAuthorizationFailed) {
			return nil
		}
		c.check(fetches.Err())
		for _, r := range fetches.Records() {
			if string(r.Key) == "final" {
				return records
			}
			records = append(records, fmt.Sprintf("%s=%s %s %d", r.Key, r.Value, r.Headers, r.Timestamp.UnixMilli()))
		}
	}
}

// The oracle is a franz-go consumer of both clusters, which shares no code with the command.
func TestVerifyAgreesWithAConsumer(t *testing.T) {
	sample.Skip(t)
	t.Parallel()
	const module = "org.apache.kafka.common.security.plain.PlainLoginModule required "
	configs := []string{
		withAuthorizer, "super.users=User:mirror", allowEveryone,
		"listeners=SASL_PLAINTEXT://127.0.0.1:0", "sasl.enabled.mechanisms=PLAIN",
		"listener.name.sasl_plaintext.plain.sasl.jaas.config=" + module + `user_app="secret" user_mirror="secret";`,
	}
	login := []kgo.Opt{kgo.SASL(plain.Auth{User: "mirror", Pass: "secret"}.AsMechanism())}
	source, target, cases := startClusterAs(t, login, configs...), startClusterAs(t, login, configs...), 0
	file := filepath.Join(t.TempDir(), "client.properties")
	source.check(os.WriteFile(file, []byte("security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config="+
		module+`username="mirror" password="secret";`), 0o600))
	rapid.Check(t, func(t *rapid.T) {
		cases++
		topic, hasLogAppendTime := fmt.Sprint("t", cases), rapid.Bool().Draw(t, "LogAppendTime")
		original, copied, isFaithful := drawCopy(t)
		original.create(source, topic, hasLogAppendTime)
		copied.create(target, topic, hasLogAppendTime)
		for _, c := range []*testCluster{source, target} {
			t.Cleanup(c.deleteACLs)
		}
		groups := "--groups=" + topic
		if original.offset < 0 { // there is no group, and a name that matches nothing is an error
			groups = "--exclude-groups=.*"
		}
		code, output := run(verifyArgs(source, target, "--topics", topic, groups, "--source-config", file, "--target-config", file))
		if code != cli.ExitOK {
			hasDuplicates := len(copied.records) > len(original.records)
			isUndecidable := hasDuplicates && code == cli.ExitFailure && strings.Contains(output, "cannot align")
			if isFaithful && !isUndecidable {
				t.Fatalf("the faithful copy %+v of %+v fails:\n%s", copied, original, output)
			}
			return
		}
		source.write(topic, "final=1")
		target.write(topic, "final=1")
		for _, offsets := range [][2]int{{0, 0}, {original.offset, copied.offset}} {
			unread := source.consumeAsApp(topic, int64(offsets[0]))
			for _, r := range target.consumeAsApp(topic, int64(offsets[1])) {
				if len(unread) > 0 && r == unread[0] {
					unread = unread[1:]
				}
			}
			if len(unread) > 0 {
				t.Fatalf("the copy %+v of %+v passes, but a consumer at %v misses %q:\n%s", copied, original, offsets, unread, output)
			}
		}
	})
}

func (c *testCluster) deleteACLs() {
	_, err := c.DeleteACLs(c.t.Context(), kadm.NewACLs().Topics().ResourcePatternType(kadm.ACLPatternAny).
		Allow().AllowHosts().Deny().DenyHosts().Operations(kadm.OpAny))
	c.check(err)
}
