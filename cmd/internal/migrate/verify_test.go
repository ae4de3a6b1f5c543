package migrate

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
)

func TestVerifyRecordsAndGroups(t *testing.T) {
	t.Parallel()
	source, target := startCluster(t), startCluster(t)
	const (
		same, differ = cli.ExitOK, cli.ExitViolation
		compact      = "cleanup.policy=compact"
		expiring     = "cleanup.policy=compact,delete retention.ms=60000"
		clean        = "0 errors"
	)
	for i, c := range []struct {
		name, config   string
		source, target string
		offsets        []int64 // of a group, on the source and, if it has one, on the target
		code           int
		want           string
	}{
		{"empty", "", "", "", nil, same, clean},
		{"equal", "", "a k=b/h k=", "a k=b/h k=", nil, same, "3 records, 0 groups and 0 ACLs: " + clean},
		{"transactions", "", "+a -x +b", "a b", nil, same, clean},
		{"aborted record copied", "", "a -x b", "a x b", nil, differ, "offset 1 is not among the source's committed records"},
		{"open transaction", "", "a ?b", "a", nil, differ, "has an open transaction"},
		{"open transaction on the target", "", "a", "a ?b", nil, differ, "on the target, or has an open transaction"},
		{"duplicates", "", "a b c d", "a b c b c d c d", nil, same, "duplicates of 4 records"},
		{"first missing", "", "a b c", "b c", nil, differ, "before target offset 0: 1, from source offset 0 on"},
		{"middle missing", "", "a b c d", "a d", nil, differ, "before target offset 1: 2, from source offset 1 on"},
		{"last missing", "", "a b c", "a b", nil, differ, "last records, from offset 2 on"},
		{"all missing", "", "a", "", nil, differ, "last records, from offset 0 on"},
		{"missing behind duplicates", "", "a b c d", "a b a b d", nil, differ, "from source offset 2 on"},
		{"one of two equal records missing", "", "a a b", "a b", nil, differ, "from source offset 1 on"},
		{"reordered", "", "a b c", "a c b", nil, differ, "out of order"},
		{"additional first", "", "a", "x a", nil, differ, "offset 0 is not among"},
		{"additional last", "", "a", "a x", nil, differ, "offset 1 is not among"},
		{"header", "", "a/h", "a/i", nil, differ, "changed or out of order"},
		{"timestamp", "", "a", "a@", nil, differ, "changed or out of order"},
		{"source deleted", "", "a b | c", "a b c b c", nil, same, "the source has deleted"},
		{"source deleted all", "", "a |", "a", nil, same, "still has 1 record"},
		{"source deleted, first missing", "", "a | b c", "a c", nil, differ, "from source offset 1"},
		{"target deleted too early", "", "a b c", "a b | c", nil, differ, "from source offset 0 on"},
		{"target expired", "retention.ms=60000", "a b c", "a b | c", nil, differ, "retention has deleted 2 records that the source still has (--accept retention.ms)"},
		{"target expired all", "retention.ms=60000", "a", "a |", nil, differ, "retention has deleted 1 record that the source still has (--accept retention.ms)"},
		{"old, but never copied", "retention.ms=60000", "a b", "b", nil, differ, "from source offset 0 on"},
		{"old, but more than were deleted", "retention.ms=60000", "a b c", "b | c", nil, differ, "from source offset 0 on"},
		{"expired among equal records", "retention.ms=60000", "a a a b", "a a | a b", nil, differ, "2 records that the source still has (--accept retention.ms)"},
		{"expired, and repeated", "retention.ms=60000", "a b c", "a | b a b c", nil, same, "begins with duplicates"},
		{"size limit reached", "retention.bytes=100", "a b c", "a | b c", nil, differ, "1 record that the source still has (--accept retention.bytes)"},
		{"size limit not reached", "retention.bytes=1000", "a b c", "a | b c", nil, differ, "from source offset 0 on"},
		{"key expired", expiring, "k=1 l=1", "k=1 | l=1", nil, differ, "retention has deleted 1 record that the source still has (--accept retention.ms)"},
		{"old key missing", expiring, "k=1 k=2 l=1 k=3", "k=1 | k=2 k=3", nil, differ, "lacks the key at source offset 2"},
		{"key deleted on the source", expiring, "k=1 | l=1", "k=1 l=1", nil, same, "still has 1 record"},
		{"additional key", expiring, "l=0 | l=1", "l=1 k=1", nil, differ, "source lacks the key"},
		{"compacted", compact + " delete.retention.ms=1", "k=1 l=1 k=2 m=1 m=", "l=1 n=1 k=2 n=", nil, differ, "(--accept compaction)"},
		{"compacted, recent tombstone", compact, "k=1 l=1 l=", "k=1", nil, differ, "lacks the key at source offset 2"},
		{"compacted within the lag", compact + " min.compaction.lag.ms=86400000", "k=1 k=2", "k=2", nil, differ, "is within min.compaction"},
		{"compacted, aborted record copied", compact, "-k=1 k=2", "k=1 k=2", nil, differ, "(--accept extra-records)"},
		{"foreign records first", "", "a | b", "x a b", nil, differ, "deleted only 1 (--accept extra-records)"},
		{"duplicates of deleted records", "", "a | b", "a a b", nil, same, "begins with duplicates"},
		{"first record repeats a deleted one", "", "a x | +a b", "a x a b", nil, same, "still has 2 records"},
		{"behind, in one millisecond", "", "a/1 a/2 a/1 a/2 | a/1 a/1", "a/1 a/2 a/1 a/2", nil, differ, "offset 1 is not among"},
		{"behind or duplicated", "", "a/1 a/2 a/1 | a/1 a/2 a/1", "a/1 a/2 a/1 a/1", nil, cli.ExitFailure, "cannot align"},
		{"record ahead of its turn", "", "a b c", "a c b c", nil, differ, "offset 1 is not among"},
		{"compacted, stale", compact, "k=1 k=2", "k=2 k=1", nil, differ, "differs: source offset 1, target offset 1"},
		{"compacted, key missing", compact, "k=1 l=1", "k=1", nil, differ, "lacks the key at source offset 1"},
		{"compacted, tombstone missing", compact, "k=1 k=", "k=1", nil, differ, "a key differs"},
		{"compacted, key resurrected", compact, "k=1", "l=1 k=1", nil, differ, "source lacks the key"},

		{"group translated", "", "+a +b c", "a b c", []int64{3, 2}, same, "1 group and 0 ACLs: " + clean},
		{"group at the end", "", "+a", "a", []int64{2, 1}, same, clean},
		{"group behind", "", "a b c", "a b c", []int64{2, 0}, same, "will read 2 records again"},
		{"group not translated", "", "+a b c", "a b c", []int64{2, 2}, differ, "would skip records"},
		{"group among duplicates", "", "a b c", "a b c b c", []int64{1, 3}, same, "duplicates of 2"},
		{"group too far among duplicates", "", "a b c", "a b c b c", []int64{1, 4}, differ, "would skip records"},
		{"group before expired records", "retention.ms=60000", "a b", "a | b", []int64{0, 1}, differ, "has yet to read"},
		{"group after expired records", "retention.ms=60000", "a b", "a | b", []int64{1, 1}, differ, "(--accept retention.ms)"},
		{"group beyond the end", "", "a", "a", []int64{1, 2}, differ, "outside its log"},
		{"group missing", "", "a", "a", []int64{1}, differ, "none on the target, where its next record has offset 1"},
		{"group missing, behind", "", "+a b c", "a b c", []int64{2}, differ, "where its next record has offset 1"},
		{"group, compacted", compact, "k=1 l=1 k=2", "l=1 k=2", []int64{2, 1}, differ, "(--accept compaction)"},
		{"group skips superseded records", compact, "k=1 k=2", "k=1 k=2", []int64{0, 1}, differ, "would skip records"},
		{"group only on the target", "", "a", "a", []int64{-1, 1}, cli.ExitFailure, "but none on the source"},
		{"group beyond the source", "", "a", "a", []int64{2, 1}, cli.ExitFailure, "INCONCLUSIVE"},
		{"group skips, compacted", compact, "k=1 l=1 k=2", "l=1 k=2", []int64{1, 1}, differ, "would skip records"},
	} {
		t.Run(c.name, func(t *testing.T) {
			topic := fmt.Sprint("t", i)
			for side, cluster := range []*testCluster{source, target} {
				cluster.createTopic(topic, 1, strings.Fields(c.config)...)
				cluster.write(topic, []string{c.source, c.target}[side])
				if side < len(c.offsets) && c.offsets[side] >= 0 {
					cluster.commit("group-"+topic, topic, c.offsets[side])
				}
			}
			output := expect(t, verifyArgs(source, target, "--topics", topic), c.code, c.want)
			if _, k, isAcceptable := strings.Cut(strings.TrimSuffix(c.want, ")"), "(--accept "); isAcceptable {
				others := slices.DeleteFunc(slices.Clone(kinds), func(other kind) bool { return other == k })
				expect(t, verifyArgs(source, target, "--topics", topic, "--accept", strings.Join(others, ",")), c.code)
				expect(t, verifyArgs(source, target, "--topics", topic, "--accept", k), same, c.want)
			}
			if strings.HasSuffix(c.want, clean) && strings.Contains(output, topic+":0") {
				t.Errorf("want no finding about the partition:\n%s", output)
			}
		})
	}
}

func TestVerifyMetadata(t *testing.T) {
	t.Parallel()
	source := startCluster(t, withAuthorizer, asSuperUser, "log.retention.hours=1000")
	target := startCluster(t, withAuthorizer, asSuperUser)
	const retention = "retention.ms=3600000000"
	source.createTopic("same", 1, "cleanup.policy=compact,delete", "min.cleanable.dirty.ratio=1.0E-4", "leader.replication.throttled.replicas=*")
	target.createTopic("same", 1, "cleanup.policy=delete,compact", "min.cleanable.dirty.ratio=0.0001", retention)
	source.createTopic("dropped", 1, "max.message.bytes=5000")
	target.createTopic("dropped", 1, retention)
	source.createTopic("inherited", 1)
	target.createTopic("inherited", 1)
	source.createTopic("narrow", 2)
	target.createTopic("narrow", 1)
	source.createTopic("absent", 1)
	source.commit("billing", "same", 0)

	expect(t, verifyArgs(source, target, "--exclude-topics", "absent|narrow", "--exclude-groups", "bill.*",
		"--ignore-config", "max.message.bytes,retention.ms"), cli.ExitOK, "billing", "excluded", "compared 3 topics")
	source.allowRead("alice", "same")
	source.allowRead("bob", "same")
	target.allowRead("bob", "same")
	target.allowRead("carol", "same")
	output := expect(t, verifyArgs(source, target, "--output", "json"), cli.ExitViolation)
	var got []string
	for line := range strings.Lines(output) {
		var row struct {
			Level, Message, Summary string
			Names                   []string
		}
		source.check(json.Unmarshal([]byte(line), &row))
		got = append(got, strings.TrimSpace(fmt.Sprintln(row.Level, strings.Join(row.Names, ","), row.Message+row.Summary)))
	}
	want := []string{
		"error User:alice missing on the target: ALLOW READ on LITERAL TOPIC same from *",
		"error billing same:0: offset 0 on the source, none on the target, where its next record has offset 0",
		"error absent does not exist on the target",
		`error dropped max.message.bytes: "5000" on the source, "1048588" on the target`,
		`error inherited retention.ms: "3600000000" on the source, "604800000" on the target`,
		"error narrow partitions: 2 on the source, 1 on the target",
		"warning User:carol only on the target: ALLOW READ on LITERAL TOPIC same from *",
		"compared 5 topics, 3 partitions, 0 records, 1 group and 2 ACLs",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got:\n%s\nwant:\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
	topics, err := target.ListTopicsWithInternal(t.Context())
	if names := topics.Names(); err != nil || !slices.Equal(names, []string{"dropped", "inherited", "narrow", "same"}) {
		t.Errorf("verify has created a topic: %q, %v", names, err)
	}
}

func TestVerifyFailures(t *testing.T) {
	t.Parallel()
	source := startCluster(t, withAuthorizer, asSuperUser)
	target := startCluster(t)
	expect(t, verifyArgs(source, target), cli.ExitFailure, "no topic to compare", "INCOMPLETE")
	source.createTopic("orders", 1)
	target.createTopic("orders", 1)
	expect(t, verifyArgs(source, target), cli.ExitViolation, "the target has no authorizer")
	expect(t, verifyArgs(target, source), cli.ExitFailure, "may deny clients", "INCONCLUSIVE")
	expect(t, verifyArgs(target, source, "--accept", "acls"), cli.ExitOK)
	expect(t, verifyArgs(target, source, "--accept", "all"), cli.ExitUsage, "hidden-topics")
	target.createTopic("__audit", 1)
	expect(t, verifyArgs(target, source, "--accept", "acls"), cli.ExitFailure, "__audit")
	expect(t, verifyArgs(target, source, "--accept", "acls", "--exclude-topics", "__audit"), cli.ExitOK)
	expect(t, verifyArgs(source, source), cli.ExitFailure, "the same cluster")
	expect(t, verifyArgs(source, target, "--topics", "a)|(b"), cli.ExitUsage, "--topics")
	expect(t, []string{"verify", "--source", source.address}, cli.ExitUsage, "--target HOST:PORT is required")

	// Each file applies only to its own cluster.
	file := filepath.Join(t.TempDir(), "client.properties")
	source.check(os.WriteFile(file, []byte("security.protocol=SSL\n"), 0o600))
	expect(t, verifyArgs(source, target, "--target-config", file), cli.ExitFailure, "verify: target: cannot reach")
	expect(t, verifyArgs(source, target, "--source-config", file), cli.ExitFailure, "verify: source: cannot reach")
}

func TestVerifyLogAppendTime(t *testing.T) {
	t.Parallel()
	source, target := startCluster(t), startCluster(t)
	for topic, c := range map[string]struct {
		source, target       string
		code, codeIfAccepted int
	}{
		"preserved": {"a x | a b", "a x a b", cli.ExitOK, cli.ExitOK},
		"replaced":  {"a b | +a b", "a@ b@ a@ b@", cli.ExitViolation, cli.ExitOK},
		"behind":    {"a b a | a@ b@", "a b a a@", cli.ExitViolation, cli.ExitFailure},
	} {
		for cluster, words := range map[*testCluster]string{source: c.source, target: c.target} {
			cluster.createTopic(topic, 1)
			cluster.write(topic, words)
			cluster.useLogAppendTime(topic)
		}
		expect(t, verifyArgs(source, target, "--topics", topic), c.code)
		expect(t, verifyArgs(source, target, "--topics", topic, "--accept", "timestamps"), c.codeIfAccepted)
	}
}

func TestVerifyHiddenTopics(t *testing.T) {
	t.Parallel()
	source, target := startCluster(t, withAuthorizer, allowEveryone), startCluster(t, withAuthorizer, allowEveryone)
	for _, c := range []*testCluster{source, target} {
		c.createTopic("orders", 1)
		c.allowRead("shop", "payments")
		c.createACL(kadm.NewACLs().Allow("User:shop").Topics("hr-").ResourcePatternType(kadm.ACLPatternPrefixed))
	}
	expect(t, verifyArgs(source, target), cli.ExitFailure, "hr-*", "payments", "INCONCLUSIVE")
	expect(t, verifyArgs(source, target, "--topics", "orders|hr-pay"), cli.ExitFailure, "hr-pay")
	expect(t, verifyArgs(source, target, "--topics", ".*rs"), cli.ExitFailure, "hr-*")
	expect(t, verifyArgs(source, target, "--topics", "ord.*"), cli.ExitOK)
	expect(t, verifyArgs(source, target, "--topics", "orders|odrers"), cli.ExitFailure, "odrers", "matches nothing")
	expect(t, verifyArgs(source, target, "--topics", "orders", "--groups", "a,b"), cli.ExitFailure, "a,b", "matches nothing")
	expect(t, verifyArgs(source, target, "--topics", "orders", "--exclude-groups", "a"), cli.ExitOK, "--exclude-groups, but matches nothing")
	expect(t, verifyArgs(source, target, "--exclude-topics", "hr-.*|payments"), cli.ExitOK)
	expect(t, verifyArgs(source, target, "--accept", "hidden-topics"), cli.ExitOK, "payments")
	for _, c := range []*testCluster{source, target} {
		c.createACL(kadm.NewACLs().Allow("User:ANONYMOUS").Topics("orders").ResourcePatternType(kadm.ACLPatternLiteral))
		c.allowRead("shop", "*")
	}
	expect(t, verifyArgs(source, target, "--output", "json"), cli.ExitFailure, `"kind":"hidden-topics","names":["*",`, `"inconclusive":1`)
	expect(t, verifyArgs(source, target, "--topics", "orders"), cli.ExitOK)
}

func TestDeletionAfterTheComparisonIsInconclusive(t *testing.T) {
	t.Parallel()
	target := startCluster(t)
	target.createTopic("orders", 1)
	target.write("orders", "a | b")
	for firstCopy, want := range []int{1, 0} {
		v := &verifier{partitions: []*partition{{topic: "orders", firstCopy: int64(firstCopy)}}}
		v.target.session = &client.Session{Ctx: t.Context(), Admin: client.NewAdmin(target.client)}
		if err := v.checkTargetStarts(); err != nil || len(v.names) != want {
			t.Errorf("first copy at %d: got %v and error %v, want %d findings", firstCopy, v.names, err, want)
		}
	}
}
