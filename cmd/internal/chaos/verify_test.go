package chaos

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/cli/clitest"
	"barnabas/cmd/internal/client"
	"barnabas/net/brokertest"
	"barnabas/sim/delivery"
)

func TestVerifyChecksCommittedRecords(t *testing.T) {
	broker := brokertest.Start(t)
	// write produces records of the form KEY=VALUE in a transaction, which it ends unless end is nil.
	write := func(topic, words string, end *kgo.TransactionEndTry) {
		t.Helper()
		client, err := kgo.NewClient(kgo.SeedBrokers(broker.Address()), kgo.TransactionalID(topic), kgo.AllowAutoTopicCreation())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(client.Close)
		err = client.BeginTransaction()
		for word := range strings.FieldsSeq(words) {
			key, value, _ := strings.Cut(word, "=")
			r := &kgo.Record{Topic: topic, Key: []byte(key), Value: []byte(value), Headers: []kgo.RecordHeader{{Key: "id", Value: []byte(value)}}}
			err = errors.Join(err, client.ProduceSync(t.Context(), r).FirstErr())
		}
		if end != nil {
			err = errors.Join(err, client.EndTransaction(t.Context(), *end))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	write("in", "a=aborted", new(kgo.TryAbort))
	write("in", "a=1 a=2 b=3", new(kgo.TryCommit))
	write("twice", "a=1 a=2 b=3 a=2", new(kgo.TryCommit))
	write("swapped", `x={"order":{"id":2}} x={"order":{"id":"1"}} x={"order":{"id":3}}`, new(kgo.TryCommit))
	write("open", "a=1 a=2 b=3", nil)
	consumer, err := kgo.NewClient(kgo.SeedBrokers(broker.Address()), kgo.ConsumeTopics("in", "twice", "swapped"),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	if err != nil {
		t.Fatal(err)
	}
	defer consumer.Close()
	for left := 10; left > 0; { // markers are written after a commit is confirmed
		left -= consumer.PollFetches(t.Context()).NumRecords()
	}

	for _, row := range []struct {
		flags string
		code  int
		want  string
	}{
		{"--output twice --expect ordered --match header:id", cli.ExitOK, "ordered holds: 3 inputs, 4 outputs\n"},
		{"--output twice --expect exactly-once --match value", cli.ExitViolation, `input "2" has 2 outputs instead of 1, at offset 1 of twice-0 and`},
		{"--output twice --expect exactly-once --json", cli.ExitViolation, `"matched":3,"violations":[{"kind":"duplicated","id":"a",`},
		{"--output swapped --expect exactly-once --match value --match-output json:order.id", cli.ExitOK, "exactly-once holds"},
		{"--output swapped --expect ordered --match value --match-output json:order.id", cli.ExitViolation, `input "2" follows "1" of key "a"`},
		{"--output swapped", cli.ExitFailure, "no output matches an input"},
		{"--output twice --match header:trace", cli.ExitFailure, `the record at offset 2 of in-0 has no header "trace"`},
		{"--output open", cli.ExitFailure, "at-least-once is inconclusive: 3 inputs, 0 outputs\n"},
		{"--output open --json", cli.ExitFailure, `topic open has an open transaction"],"verdict":"inconclusive"`},
		{"--output twice --output open --match value", cli.ExitOK, "at-least-once holds"},
		{"--output twice --group absent", cli.ExitFailure, `group "absent" does not exist`},
		{"--output open --finished", cli.ExitFailure, "topic open has an open transaction"},
		{"--output twice --finished --group g", cli.ExitUsage, "cannot be used with --group"},
		{"--output absent", cli.ExitFailure, `topic "absent" does not exist`},
	} {
		h := newHarness()
		assertResult(t, h, h.Run(strings.Fields("verify --input in -b "+broker.Address()+" "+row.flags)), row.code, row.want)
	}
}

// verifyFixture is a broker, and a client that prepares its topics and groups.
type verifyFixture struct {
	*testing.T
	address string
	client  *kgo.Client
}

func newVerifyFixture(t *testing.T, configs ...string) verifyFixture {
	address := brokertest.Start(t, configs...).Address()
	client, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.AllowAutoTopicCreation(), kgo.MetadataMinAge(10*time.Millisecond))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return verifyFixture{t, address, client}
}

func (f verifyFixture) produce(topic string, keys ...string) {
	f.Helper()
	for _, key := range keys {
		if err := f.client.ProduceSync(f.Context(), &kgo.Record{Topic: topic, Key: []byte(key), Value: []byte(key)}).FirstErr(); err != nil {
			f.Fatal(err)
		}
	}
}

func (f verifyFixture) commit(group, topic string, offset int64) {
	f.Helper()
	var offsets kadm.Offsets
	offsets.AddOffset(topic, 0, offset, -1)
	if err := kadm.NewClient(f.client).CommitAllOffsets(f.Context(), group, offsets); err != nil {
		f.Fatal(err)
	}
}

func (f verifyFixture) run(flags string) (*clitest.Harness, int) {
	h := newHarness()
	return h, h.Run(strings.Fields("verify --input in --output out -b " + f.address + " " + flags))
}

func (f verifyFixture) expect(flags string, wantCode int, want string) {
	f.Helper()
	h, code := f.run(flags)
	assertResult(f.T, h, code, wantCode, want)
}

func TestVerifyReportsNoLossWhileAGroupHasLag(t *testing.T) {
	t.Parallel()
	f := newVerifyFixture(t)
	f.produce("in", "a", "b")
	f.produce("out", "a")
	f.expect("", cli.ExitFailure, "no group has committed offset 1 of in-0, and the last inputs have no output either")
	f.commit("billing", "in", 1)
	f.expect("", cli.ExitFailure, `group "billing" has not committed offset 1 of in-0`)
	f.commit("billing", "in", 2)
	f.produce("retry", "b")
	f.commit("retrier", "retry", 0)
	f.expect("", cli.ExitFailure, `group "retrier" has not committed offset 0 of retry-0`)
	f.expect("--group billing", cli.ExitViolation, "1 lost")
	f.commit("retrier", "retry", 1)
	f.commit("downstream", "out", 0)
	f.expect("", cli.ExitViolation, "1 lost")
}

func TestVerifyFinishedServiceWithoutAGroup(t *testing.T) {
	t.Parallel()
	f := newVerifyFixture(t)
	f.produce("in", "a", "b")
	f.produce("out", "a")
	f.expect("", cli.ExitFailure, "pass --finished")
	f.commit("unrelated", "in", 0)
	f.expect("--finished", cli.ExitViolation, "1 lost")
	f.produce("out", "b")
	f.expect("--finished --expect exactly-once", cli.ExitOK, "holds")
}

func TestVerifyDoesNotPassOnceCompactionHasRemovedADuplicate(t *testing.T) {
	t.Parallel()
	f := newVerifyFixture(t, "log.cleanup.policy=compact", "log.cleaner.backoff.ms=10", "log.roll.ms=1", "log.cleaner.min.cleanable.ratio=0")
	f.produce("in", "first", "a")
	f.produce("out", "first", "a")
	f.expect("--expect exactly-once", cli.ExitOK, "holds")
	f.produce("out", "a")
	for n, code := 0, cli.ExitViolation; code == cli.ExitViolation && n < 2000; n++ { // each record rolls a segment
		f.produce("in", strconv.Itoa(n))
		f.produce("out", strconv.Itoa(n))
		_, code = f.run("--expect exactly-once")
	}
	f.expect("--expect exactly-once", cli.ExitFailure, "duplicates cannot be ruled out: topic out has gaps in its offsets, as compaction")
	f.expect("", cli.ExitOK, "at-least-once holds")
}

func TestVerifyContinuesIfRecordsAreDeletedDuringItsScan(t *testing.T) {
	t.Parallel()
	f := newVerifyFixture(t)
	f.produce("in", "a", "b")
	f.produce("out", "a", "b")
	cluster, err := client.NewClusterFlags(&cli.Program{Dial: cli.DialTCP, NotifyStop: newHarness().NotifyStop}, []string{f.address}, "")
	if err != nil {
		t.Fatal(err)
	}
	session, err := cluster.OpenSession()
	if err != nil {
		t.Fatal(err)
	}
	defer session.Close()
	deleteFirstOutput := func() {
		var offsets kadm.Offsets
		offsets.AddOffset("out", 0, 1, -1)
		if _, err := session.Admin.DeleteRecords(t.Context(), offsets); err != nil {
			t.Fatal(err)
		}
	}
	c := check{inputs: []string{"in"}, outputs: []string{"out"}, expected: []delivery.Expectation{delivery.AtLeastOnce}}
	c.inputID.part, c.outputID.part = "key", "key"
	r, err := verify(reader{check: &c, session: session, onRecord: deleteFirstOutput}, nil)
	if err != nil || r.Verdict != inconclusive || r.Outputs != 1 || !strings.Contains(r.Error(), "have been deleted") {
		t.Errorf("got %#v and error %v, want an inconclusive result with the remaining output", r, err)
	}
}

func TestVerifyWaitsForAGroupThatHasNotCommittedYet(t *testing.T) {
	t.Parallel()
	f := newVerifyFixture(t, "group.initial.rebalance.delay.ms=0")
	f.produce("in", "a", "b")
	f.produce("out", "b")
	f.expect("", cli.ExitViolation, "1 lost")
	consumer, err := kgo.NewClient(kgo.SeedBrokers(f.address), kgo.ConsumeTopics("in"),
		kgo.ConsumerGroup("billing"), kgo.DisableAutoCommit())
	if err != nil {
		t.Fatal(err)
	}
	defer consumer.Close()
	consumer.PollFetches(t.Context())
	f.expect("", cli.ExitFailure, `group "billing" has not committed offset 0 of in-0`)
}

func TestVerifyReportsARegistryThatFails(t *testing.T) {
	t.Parallel()
	registry := httptest.NewServer(http.NotFoundHandler())
	defer registry.Close()
	f := newVerifyFixture(t)
	f.produce("in", "a")
	f.produce("out", "a")
	f.expect("--schema-registry "+registry.URL, cli.ExitOK, "holds")
	f.produce("out", "\x00\x00\x00\x00\x07a")
	f.expect("--schema-registry "+registry.URL, cli.ExitFailure, "the record at offset 1 of out-0 cannot be decoded")
}
