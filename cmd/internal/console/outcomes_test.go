package console

import (
	"fmt"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

func TestTransactionOutcomes(t *testing.T) {
	t.Parallel()
	f := newFixture(t, "")
	f.createTopic("outcomes", 1)
	first, second := f.client(kgo.TransactionalID("first")), f.client(kgo.TransactionalID("second"))
	// The open transaction of the first producer, at offset 4, has the second's behind it.
	for _, producer := range []*kgo.Client{first, second} {
		for _, want := range []outcome{outcomeAborted, outcomeCommitted, outcomePending} {
			f.must(producer.BeginTransaction())
			f.must(producer.ProduceSync(t.Context(), &kgo.Record{Topic: "outcomes", Value: []byte("is " + want)}).FirstErr())
			if want != outcomePending {
				f.must(producer.EndTransaction(t.Context(), want == outcomeCommitted))
			}
		}
	}
	var all []recordView
	for _, c := range []struct {
		query string
		count int
	}{{"&committed=true", 1}, {"", 6}} {
		found, _ := f.search("name=outcomes&text=is" + c.query)
		all = await[recordsView](f, "records?name=outcomes"+c.query, nil).Records
		if len(found.Records) != c.count || len(all) != c.count {
			t.Fatalf("%q: got %d matches and %d records, want %d", c.query, len(found.Records), len(all), c.count)
		}
		for _, r := range slices.Concat(found.Records, all) {
			if "is "+string(r.Outcome) != r.Value.Text {
				t.Errorf("%q: offset %d %s: got %s", c.query, r.Offset, r.Value.Text, r.Outcome)
			}
		}
	}

	want := blocker{Producer: all[2].Producer, Offset: 4, ID: "first"}
	if got := await[topicDetail](f, "topic?name=outcomes", nil).Partitions[0].Blocker; got == nil || *got != want {
		t.Errorf("holder of the last stable offset: got %+v, want %+v", got, want)
	}
	for _, x := range await[openTransactions](f, "transactions", nil).Transactions {
		if got := slices.Equal(x.Holds, []heldOffset{{"outcomes", 0, 4}}); got != (x.ID == "first") {
			t.Errorf("transaction %s holds %+v", x.ID, x.Holds)
		}
	}
	// A client may commit the offset before the marker or after it.
	for committed, isBlocked := range map[int64]bool{2: false, 3: true, 4: true, 7: false} {
		var offsets kadm.Offsets
		offsets.AddOffset("outcomes", 0, committed, -1)
		f.must(f.admin().CommitAllOffsets(t.Context(), "outcomes", offsets))
		g := await(f, "group?name=outcomes", func(g groupView) bool { return g.Records > 0 && g.Seconds >= 0 })
		if got := g.Blocker != nil && *g.Blocker == want; got != isBlocked {
			t.Errorf("group at offset %d: got blocker %+v, want one: %t", committed, g.Blocker, isBlocked)
		}
	}

	path := fmt.Sprintf("outcomes?name=outcomes&records=0:4:%d,0:9:%d", all[2].Producer, all[5].Producer)
	expect := func(want ...outcome) {
		t.Helper()
		await(f, path, func(v map[string][]outcome) bool { return slices.Equal(v["outcomes"], want) })
	}
	f.must(second.EndTransaction(t.Context(), kgo.TryAbort))
	expect(outcomePending, outcomeAborted)
	f.must(first.EndTransaction(t.Context(), kgo.TryCommit))
	expect(outcomeCommitted, outcomeAborted)
	f.expectError("outcomes?name=outcomes&records=1:0:0", "", "invalid record")
}
