//go:build e2e

package e2e

import (
	"fmt"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/net/brokertest"
)

func connectTo(t *testing.T, b *brokertest.Broker, options ...kgo.Opt) *kgo.Client {
	t.Helper()
	c, err := kgo.NewClient(append(options, kgo.SeedBrokers(b.Address()))...)
	must(t, err)
	t.Cleanup(c.Close)
	return c
}

// commitOffset commits an offset for partition 0 of "jobs".
func commitOffset(t *testing.T, c *kgo.Client, group string, offset int64) {
	offsets := make(kadm.Offsets)
	offsets.AddOffset("jobs", 0, offset, -1)
	if err := kadm.NewClient(c).CommitAllOffsets(testContext(t), group, offsets); err != nil {
		t.Error(err)
	}
}

// checkGroupCommand runs a group command, and checks its exit code and that stdout matches a
// pattern.
func checkGroupCommand(t *testing.T, b *brokertest.Broker, args string, wantCode int, pattern string) {
	t.Helper()
	stdout, stderr, code := runCLI(t, strings.Fields("group "+args+" -b "+b.Address())...)
	if code != wantCode || !regexp.MustCompile(pattern).MatchString(stdout) {
		t.Errorf("group %s: exit %d, want %d and a match for %s\n%s%s", args, code, wantCode, pattern, stdout, stderr)
	}
}

func TestGroupsOfEveryProtocol(t *testing.T) {
	t.Parallel()
	b := startShareBroker(t, 10, 0)
	c := connectTo(t, b)
	commitOffset(t, c, "classic", 1)
	commitOffset(t, c, "modern", 2)
	join := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	join.Group, join.MemberID, join.RebalanceTimeoutMillis = "modern", "member", 1000
	join.SubscribedTopicNames, join.Topics = []string{"jobs"}, []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	if response, err := join.RequestWith(testContext(t), c); err != nil || response.ErrorCode != 0 {
		t.Fatal(err, response)
	}
	commitOffset(t, c, "words", 3)
	joinStreamsGroup(t, c, "words", "jobs")
	worker := connectTo(t, b, kgo.ShareGroup("workers"), kgo.ConsumeTopics("jobs"))
	for _, r := range pollRecords(t, testContext(t), worker) {
		if r.Offset == 4 {
			r.Ack(kgo.AckRelease)
		}
	}
	pollRecords(t, testContext(t), worker) // accepts the others, and holds the released record
	must(t, worker.FlushAcks(testContext(t)))

	list := func(code int, classic, consumer, streams, share string) {
		t.Helper()
		checkGroupCommand(t, b, "list", code, fmt.Sprintf(
			`MEMBERS +LAG\nclassic .* classic +1 +%s\nmodern .* consumer +1 +%s\nwords .* streams +1 +%s\nworkers .* share +1 +%s\n$`,
			classic, consumer, streams, share))
	}
	list(exitOK, "0 +9", "1 +8", "1 +7", "1 +1")
	checkGroupCommand(t, b, "describe", exitOK, `(?s)lag 9, protocol classic.*lag 8, protocol consumer.*lag 7, protocol streams.*lag 1, protocol share`)
	checkGroupCommand(t, b, "stuck workers", exitOK, `^jobs-0  offset 4  attempt 2 of 5, held by \S+ \(127.0.0.1\) for \d+s\n$`)

	b.Fail("StreamsGroupDescribe error=COORDINATOR_LOAD_IN_PROGRESS times=1")
	list(exitOK, "0 +9", "1 +8", "1 +7", "1 +1")
	b.Fail("OffsetFetch group=modern error=UNKNOWN_SERVER_ERROR times=1")
	b.Fail("StreamsGroupDescribe error=UNKNOWN_SERVER_ERROR times=1")
	list(exitFailed, "0 +9", "1 +unknown", "unknown +unknown", "1 +1")
	b.Fail("ListOffsets error=KAFKA_STORAGE_ERROR")
	checkGroupCommand(t, b, "list --output json", exitFailed, `^{"group":"classic",.*"members":0,"lag":null,"error":"jobs\[0\]: KAFKA_STORAGE_ERROR`)
	checkGroupCommand(t, b, "describe classic", exitFailed, `lag unknown,(?s:.*) jobs +0 +1 +- +unknown `)
}

func TestGroupListBatchesRequests(t *testing.T) {
	t.Parallel()
	const groups = 1001 // one more than a batch
	b := startShareBroker(t, 10, 0)
	c := connectTo(t, b)
	var commits sync.WaitGroup
	for i := range groups {
		commits.Go(func() { commitOffset(t, c, fmt.Sprint("group-", i), 3) })
	}
	commits.Wait()
	requests := map[string]func() int{}
	for _, api := range []string{"DescribeGroups", "OffsetFetch", "ListOffsets"} {
		requests[api] = b.Fail(api + " delay=1ms")
	}
	stdout, stderr, _ := runCLI(t, "group", "list", "--output", "json", "-b", b.Address())
	if got := strings.Count(stdout, `"members":0,"lag":7}`); got != groups {
		t.Errorf("groups with lag 7: got %d, want %d; %s", got, groups, stderr)
	}
	for api, count := range requests {
		if count() != 2 {
			t.Errorf("%s requests: got %d, want 2", api, count())
		}
	}
}
