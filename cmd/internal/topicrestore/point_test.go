package topicrestore_test

import (
	"regexp"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

func TestLatestPointHasCommittedRecords(t *testing.T) {
	s := newSite(t, 2)
	s.produce(s.client, &kgo.Record{Partition: 1, Value: []byte("original")})
	s.backUp()
	s.run("topic", "trim", "orders", "--to", "end", "--yes").expect(0)
	writer := s.connect(kgo.TransactionalID("writer"))
	s.transact(writer, kgo.TryAbort, "aborted")
	s.backUp()
	s.backUp()
	s.check(writer.BeginTransaction())
	s.write(writer, "open")
	s.backUp()
	s.restore("--as", "copy").expect(0)
	s.expectValues("copy", "original")
}

func TestEachEarlierTopicIsPointedOut(t *testing.T) {
	s := newSite(t, 1)
	for _, value := range []string{"first", "second"} {
		s.write(s.connect(), value)
		s.backUp()
		s.run("topic", "trim", "orders", "--to", "end", "--yes").expect(0)
		s.lose()
		s.backUp() // without the topic
		s.create("orders", 1)
	}
	s.write(s.connect(), "third")
	s.backUp()
	r := s.restore("--as", "newest")
	r.expect(0, "deleted and created again")
	s.expectValues("newest", "third")
	advice := regexp.MustCompile(`--point (\S+)`).FindAllStringSubmatch(r.output, -1)
	if len(advice) != 2 {
		t.Fatalf("advised points: got %d, want 2\n%s", len(advice), r.output)
	}
	for i, value := range []string{"second", "first"} {
		s.restore("--as", value, "--point", advice[i][1]).expect(0)
		s.expectValues(value, value)
	}
}
