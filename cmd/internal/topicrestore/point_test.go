package topicrestore_test

import (
	"fmt"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"time"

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

// instant returns a time that is after all earlier records and restore points, and before all later ones.
func instant() string {
	at := time.Now().UnixMilli() + 1
	for time.Now().UnixMilli() <= at {
		runtime.Gosched()
	}
	return fmt.Sprint(at)
}

func TestUntilChoosesThePointOfThatTime(t *testing.T) {
	s := newSite(t, 1)
	trim := func(offset string) { s.run("topic", "trim", "orders", "--to", offset, "--yes").expect(0) }
	s.write(s.client, "a", "b")
	first := instant()
	s.write(s.client, "c")
	s.backUp()
	s.write(s.client, "d")
	second := instant()
	s.write(s.client, "e")
	trim("1")
	s.backUp()
	third := instant()
	s.write(s.client, "f")
	trim("5")
	s.backUp()

	r := s.restore("--as", "first", "--until", first)
	if r.expect(0); strings.Contains(r.output, "warning") {
		t.Errorf("got a warning although nothing is missing:\n%s", r.output)
	}
	s.expectValues("first", "a", "b")
	s.restore("--as", "second", "--until", second).expect(0, "lacks offsets 0 to 0 of orders-0", "--point ")
	s.expectValues("second", "b", "c", "d")
	s.restore("--as", "third", "--until", third).expect(0, "lacks what was written between then and --until")
	s.expectValues("third", "b", "c", "d", "e")
}

func TestUntilCountsEarlierRecordsAfterTheCut(t *testing.T) {
	s, now := newSite(t, 1), time.Now()
	for _, minutes := range []time.Duration{-9, 30, -8, -7, -1} {
		s.produce(s.client, &kgo.Record{Value: []byte("a"), Timestamp: now.Add(minutes * time.Minute)})
	}
	s.lose()
	s.restore("--until", fmt.Sprint(now.Add(-5*time.Minute).UnixMilli())).
		expect(0, "warning: --until leaves out 2 records with an earlier timestamp", "offset 1 of orders-0")
}
