package topicrestore_test

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/cli/clitest"
)

var changes = map[kmsg.Key]bool{kmsg.CreateTopics: true, kmsg.Produce: true, kmsg.OffsetCommit: true, kmsg.IncrementalAlterConfigs: true}

// killer returns a program of which no request arrives after a number of changes.
func (s *site) killer(allowed int64) *clitest.Harness {
	var sent atomic.Int64
	stopped, stop := make(chan struct{}), sync.Once{}
	h := s.intercepted(func(key kmsg.Key) bool {
		if changes[key] && sent.Add(1) > allowed {
			stop.Do(func() { close(stopped) })
			return false
		}
		return sent.Load() <= allowed
	})
	h.NotifyStop = func() (<-chan struct{}, func()) { return stopped, func() {} }
	return h
}

// killedAfter runs a restore with a killer. The two validations of the configs count as one change.
func (s *site) killedAfter(allowed int64, flags ...string) result {
	return s.restoreIn(s.killer(allowed+1), flags...)
}

// interrupter returns a program that calls do once before it sends the nth request of a kind.
func (s *site) interrupter(key kmsg.Key, n int64, do func()) *clitest.Harness {
	var sent atomic.Int64
	return s.intercepted(func(k kmsg.Key) bool {
		if k == key && sent.Add(1) == n {
			do()
		}
		return true
	})
}

// before runs a restore with an interrupter.
func (s *site) before(key kmsg.Key, n int64, do func(), flags ...string) result {
	return s.restoreIn(s.interrupter(key, n, do), flags...)
}

func TestRepetitionAfterEachStep(t *testing.T) {
	s := newSite(t, 2, "cleanup.policy=compact")
	s.writeBatches(2, 2)
	s.commit("billing", 1, 1)
	want := s.lose()
	// The steps are a validation, the creation, four batches, the group offsets and the final configs.
	const steps = 8
	for allowed := range int64(steps) {
		name := fmt.Sprint("copy-", allowed)
		s.killedAfter(allowed, "--as", name).expect(1, "interrupted")
		s.restore("--as", name).expect(0, "restored topic")
		s.expectRecords(name, want)
		s.expectConfigs(name, "cleanup.policy=compact")
		s.expectOffsets("billing", name, map[int32]int64{1: 1})
	}
	s.killedAfter(steps).expect(0)
}

func TestRepetitionKeepsItsRestorePoint(t *testing.T) {
	s := newSite(t, 1)
	s.writeBatches(1, 3)
	want := s.read("orders")
	s.backUp()
	s.killedAfter(3, "--as", "copy").expect(1, "repeat the command")
	s.write(s.client, "later")
	s.backUp()
	s.restore("--as", "copy", "--until", "2020-01-01").expect(1, "unfinished restore of other records")
	s.restore("--as", "copy").expect(0, "which has 1 of them")
	s.expectRecords("copy", want)

	// A backup of a half-restored topic is not a source.
	want = s.lose()
	s.killedAfter(3).expect(1)
	s.lose()
	s.restore().expect(0)
	s.expectRecords("orders", want)
}

func TestFaultsOfTheBroker(t *testing.T) {
	s := newSite(t, 2)
	s.writeBatches(2, 4)
	want := s.lose()
	faults := []string{
		"CreateTopics lose=response every=2", "Produce lose=response every=3", "Produce error=NOT_ENOUGH_REPLICAS times=2",
		"ListOffsets error=NOT_LEADER_OR_FOLLOWER times=1", "IncrementalAlterConfigs lose=response times=1",
	}
	var counts []func() int
	for _, fault := range faults {
		counts = append(counts, s.Fail(fault))
	}
	s.restore().expect(0)
	for i, count := range counts {
		if count() == 0 {
			t.Errorf("the fault %q did not occur", faults[i])
		}
	}
	s.expectRecords("orders", want)
	s.expectConfigs("orders")
}

func TestTimeoutNamesItsCause(t *testing.T) {
	s := newSite(t, 1)
	s.write(s.client, "a")
	s.lose()
	s.Fail("Produce error=NOT_ENOUGH_REPLICAS")
	s.restore("--timeout", "2s").expect(1, "NOT_ENOUGH_REPLICAS", "unfinished")
}

// The slower run has checked the end offset when the other one overtakes it: by fewer batches than the
// broker remembers, and by more.
func TestConcurrentRuns(t *testing.T) {
	s := newSite(t, 1)
	s.writeBatches(1, 8)
	want := s.lose()
	for _, n := range []int64{1, 7} {
		name := fmt.Sprint("copy-", n)
		var other result
		s.before(kmsg.Produce, n, func() { other = s.restore("--as", name) }, "--as", name).expect(0)
		other.expect(0)
		s.expectRecords(name, want)
		s.expectConfigs(name)
	}
	var other result
	s.before(kmsg.CreateTopics, 3, func() { other = s.restore() }).expect(0, "already restored")
	other.expect(0)
	s.expectRecords("orders", want)
}

// The broker forgets a producer whose timestamps are old, so two runs must not keep writing together.
func TestNewerRunTakesOver(t *testing.T) {
	s := newSite(t, 1)
	s.writeBatches(1, 4)
	want := s.lose()
	var newer result
	claim := func() { newer = s.killedAfter(2) } // a validation, and the configs of the copy
	s.before(kmsg.Produce, 2, claim).expect(1, "has taken over")
	newer.expect(1, "interrupted")
	s.expectRecords("orders", want[:2])
	s.restore().expect(0)
	s.expectRecords("orders", want)
	s.expectConfigs("orders")
}

// Two runs that begin together can store their numbers in either order.
func TestRunWithTheHigherNumberContinues(t *testing.T) {
	s := newSite(t, 1)
	s.writeBatches(1, 2)
	want := s.lose()
	var lowered result
	lower := func() {
		lowered = s.run("topic", "alter", "orders", "--set", fmt.Sprint("message.timestamp.after.max.ms=", int64(1<<62)))
	}
	s.before(kmsg.Produce, 1, lower).expect(0)
	lowered.expect(0)
	s.expectRecords("orders", want)
}

func TestAnotherProducerStopsTheRestore(t *testing.T) {
	s := newSite(t, 1)
	s.writeBatches(1, 3)
	want := s.lose()
	intrude := func(name string) func() {
		return func() {
			if err := s.client.ProduceSync(t.Context(), &kgo.Record{Topic: name, Value: []byte("other")}).FirstErr(); err != nil {
				t.Error(err)
			}
		}
	}
	s.killedAfter(3, "--as", "paused").expect(1)
	intrude("paused")()
	s.before(kmsg.Produce, 2, intrude("raced"), "--as", "raced").expect(1, "not from this restore", "cannot finish")
	for name, count := range map[string]int{"paused": 2, "raced": 3} {
		s.restore("--as", name).expect(1, "not from this restore", "cannot finish")
		if got := s.read(name); len(got) != count || got[0] != want[0] {
			t.Errorf("records of %s: got %q, want %d", name, got, count)
		}
	}
}

func TestActiveGroups(t *testing.T) {
	s := newSite(t, 1)
	s.write(s.client, "a", "b")
	s.commit("billing", 0, 1)
	s.commit("audit", 0, 2)
	s.lose()
	s.create("other", 1)
	var member *kgo.Client
	join := func() {
		assigned, once := make(chan struct{}), sync.Once{}
		member = s.connect(kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("other"),
			kgo.OnPartitionsAssigned(func(context.Context, *kgo.Client, map[string][]int32) { once.Do(func() { close(assigned) }) }))
		<-assigned
	}
	s.before(kmsg.Produce, 1, join).expect(1, "has members: billing", "unfinished")
	s.expectOffsets("audit", "orders", map[int32]int64{0: 2})

	s.restore("--as", "copy").expect(1, "has members: billing", "--skip-group")
	s.expectNoTopic("copy")
	s.restore("--as", "copy", "--skip-group", "billing").expect(0, "group offsets: audit\n")

	member.Close()
	s.restore().expect(0)
	s.expectValues("orders", "a", "b")
	s.expectOffsets("billing", "orders", map[int32]int64{0: 1})
}
