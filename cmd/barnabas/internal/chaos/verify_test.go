package chaos

import (
	"errors"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/barnabas/internal/cli"
	"barnabas/net/brokertest"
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
		{"--output open", cli.ExitViolation, "note: topic open has an open transaction"},
		{"--output absent", cli.ExitFailure, `topic "absent" does not exist`},
	} {
		h := newHarness()
		assertResult(t, h, h.Run(strings.Fields("verify --input in -b "+broker.Address()+" "+row.flags)), row.code, row.want)
	}
}
