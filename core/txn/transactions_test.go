package txn

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/record"
	"barnabas/core/task"
)

// fakeHost is a Host that commits every decision immediately.
type fakeHost struct {
	t              *testing.T
	loop           *task.Loop
	now            task.Instant
	batch          *record.Builder
	log            [][]byte
	responses      []func(error)
	onCommit       []func()
	markers        []Marker
	pendingMarkers []func() // callbacks of marker writes in flight
	machine        *Transactions
	nextProducerID int64
	failure        error         // returned by every commit
	version        int16         // transaction.version
	skew           time.Duration // added to the wall clock
}

func newFakeHost(t *testing.T) *fakeHost {
	d := &fakeHost{t: t, loop: task.NewLoop(0, nil), nextProducerID: 1000, version: 2}
	d.start()
	return d
}

func (d *fakeHost) start() {
	d.machine = New(d, Options{
		MaxTimeout: time.Minute, Expiration: 24 * time.Hour, MaxPartitionsBytes: 10_000, ExpirationInterval: time.Hour,
		Version: func() int16 { return d.version },
		WriteMarkers: func(e Marker, done func()) {
			d.markers, d.pendingMarkers = append(d.markers, e), append(d.pendingMarkers, done)
		},
	})
	for _, p := range d.log {
		if err := d.machine.Replay(p); err != nil {
			d.t.Fatal(err)
		}
	}
	d.decide(d.machine.Loaded)
}

func (d *fakeHost) Now() task.Instant                         { return d.now }
func (*fakeHost) LimitExpiry(now env.Timestamp) env.Timestamp { return now }

func (d *fakeHost) Wall() env.Timestamp {
	return env.Timestamp(d.now.Add(d.skew) / task.Instant(time.Millisecond))
}

func (d *fakeHost) At(when task.Instant, decide func()) *task.Timer {
	machine := d.machine
	return d.loop.At(when, func() {
		if d.machine == machine {
			d.decide(decide)
		}
	})
}

func (d *fakeHost) Append(key, value []byte) {
	if d.batch == nil {
		d.batch = record.NewBuilder(nil, 0, 0)
	}
	d.batch.Append(1, key, value)
}

func (d *fakeHost) Respond(f func(error)) { d.responses = append(d.responses, f) }
func (d *fakeHost) OnCommit(f func())     { d.onCommit = append(d.onCommit, f) }

func (d *fakeHost) decide(f func()) {
	f()
	if d.batch != nil {
		d.log = append(d.log, d.batch.Finish(record.Offset(100*len(d.log))))
		d.batch = nil
	}
	responses, after := d.responses, d.onCommit
	d.responses, d.onCommit = nil, nil
	for _, f := range responses {
		f(d.failure)
	}
	for _, f := range after {
		f()
	}
}

func (d *fakeHost) advance(span time.Duration) {
	for end := d.now.Add(span); d.now < end; {
		d.now = min(d.loop.NextDeadline(), end)
		d.loop.Step(d.now, nil, nil)
	}
}

// completeMarkers completes all marker writes in flight.
func (d *fakeHost) completeMarkers() {
	marked := d.pendingMarkers
	d.pendingMarkers = nil
	for _, done := range marked {
		done()
	}
	d.advance(time.Millisecond)
}

func formatResult(producer int64, epoch int16, err error) string {
	if code := protocol.ErrNone; errors.As(err, &code) {
		name, _, _ := strings.Cut(code.Error(), ":")
		return name
	} else if err != nil {
		return err.Error()
	}
	return fmt.Sprintf("%d/%d", producer, epoch)
}

// init calls InitProducerID for the transactional ID "shop", with or without an existing epoch.
func (d *fakeHost) init(producer int64, epoch int16) (text string) {
	m := protocoltest.InitProducerID("shop", 30*time.Second)
	m.ProducerId, m.ProducerEpoch = producer, epoch
	reply := func(producer int64, epoch int16, err error) { text = formatResult(producer, epoch, err) }
	if d.decide(func() { d.machine.InitProducerID(m, -1, reply) }); text == ErrNeedsID.Error() {
		d.nextProducerID++
		d.decide(func() { d.machine.InitProducerID(m, d.nextProducerID, reply) })
	}
	return text
}

func (d *fakeHost) add(producer int64, epoch int16) (text string) {
	topics := []protocol.AddPartitionsToTxnTopic{{Name: "orders", Partitions: []int32{2, 0}}}
	d.decide(func() {
		d.machine.AddPartitions("shop", producer, epoch, topics, func(err error) { text = formatResult(producer, epoch, err) })
	})
	return text
}

func (d *fakeHost) end(producer int64, epoch int16, committed, bumps bool) (text string) {
	m := &protocol.EndTxnRequest{TransactionalId: "shop", ProducerId: producer, ProducerEpoch: epoch, Committed: committed}
	reply := func(producer int64, epoch int16, err error) { text = formatResult(producer, epoch, err) }
	if d.decide(func() { d.machine.EndTxn(m, bumps, -1, reply) }); text == ErrNeedsID.Error() {
		d.nextProducerID++
		d.decide(func() { d.machine.EndTxn(m, bumps, d.nextProducerID, reply) })
	}
	return text
}

func (d *fakeHost) expect(what, got, want string) {
	d.t.Helper()
	if got != want {
		d.t.Errorf("%s: got %s, want %s", what, got, want)
	}
}

func TestAProducerCommitsAndAborts(t *testing.T) {
	d := newFakeHost(t)
	d.expect("init of a new ID", d.init(-1, -1), "1001/0")
	d.expect("commit without a transaction", d.end(1001, 0, true, false), "INVALID_TXN_STATE")
	d.expect("partitions", d.add(1001, 0), "1001/0")
	d.expect("add with an old epoch", d.add(1001, -1), "PRODUCER_FENCED")
	d.expect("add by another producer", d.add(7, 0), "INVALID_PRODUCER_ID_MAPPING")
	d.expect("commit", d.end(1001, 0, true, false), "1001/0")
	d.expect("add while completing", d.add(1001, 0), "CONCURRENT_TRANSACTIONS")
	d.expect("retried commit", d.end(1001, 0, true, false), "CONCURRENT_TRANSACTIONS")
	if got := fmt.Sprint(d.markers); got != "[{1001 0 true 0 [{orders [0 2]}]}]" {
		t.Errorf("markers: %s", got)
	}
	d.completeMarkers()
	d.expect("retried commit after completion", d.end(1001, 0, true, false), "1001/0")
	d.expect("abort after a commit", d.end(1001, 0, false, false), "INVALID_TXN_STATE")
	d.expect("next transaction", d.add(1001, 0), "1001/0")
	d.expect("abort", d.end(1001, 0, false, false), "1001/0")
}

func TestANewProducerFencesTheOld(t *testing.T) {
	d := newFakeHost(t)
	d.init(-1, -1)
	d.add(1001, 0)
	d.expect("new producer during an open transaction", d.init(-1, -1), "CONCURRENT_TRANSACTIONS")
	d.expect("new producer while the abort completes", d.init(-1, -1), "CONCURRENT_TRANSACTIONS")
	if got := fmt.Sprint(d.markers); got != "[{1001 1 false 2 [{orders [0 2]}]}]" {
		t.Errorf("markers: %s", got)
	}
	d.completeMarkers()
	d.expect("new producer", d.init(-1, -1), "1001/2")
	d.expect("commit by the old producer", d.end(1001, 0, true, false), "PRODUCER_FENCED")
	d.expect("init by the old producer", d.init(1001, 0), "PRODUCER_FENCED")
	d.expect("epoch bump by the new producer", d.init(1001, 2), "1001/3")
	d.expect("retried epoch bump", d.init(1001, 2), "1001/3")
}

// Another coordinator has given the producer a newer epoch, and this one does not know yet that it
// was replaced.
func TestReplacedCoordinatorFencesNoProducer(t *testing.T) {
	d := newFakeHost(t)
	d.expect("first init", d.init(-1, -1), "1001/0")
	d.failure = protocol.ErrNotCoordinator
	d.expect("add", d.add(1001, 1), "NOT_COORDINATOR")
	d.expect("end", d.end(1001, 1, true, false), "NOT_COORDINATOR")
	d.expect("init", d.init(1001, 1), "NOT_COORDINATOR")
	d.failure = nil
	d.expect("add with the known epoch", d.add(1001, 0), "1001/0")
}

// Another coordinator has issued the producer ID, or has continued the transaction. An error from
// stale state must wait for a write, which this coordinator cannot commit.
func TestDeposedCoordinatorReturnsNoFatalError(t *testing.T) {
	d := newFakeHost(t)
	expectRetriable := func(what string, request func() string) {
		t.Helper()
		before := len(d.log)
		d.failure = protocol.ErrNotCoordinator
		d.expect(what, request(), "NOT_COORDINATOR")
		if d.failure = nil; len(d.log) == before {
			t.Errorf("%s: the response did not wait for a write", what)
		}
	}
	expectRetriable("add with an unknown ID", func() string { return d.add(7, 0) })
	d.start()
	d.expect("add after the tombstone is replayed", d.add(7, 0), "INVALID_PRODUCER_ID_MAPPING")
	d.expect("first init", d.init(-1, -1), "1001/0")
	expectRetriable("add by another producer", func() string { return d.add(7, 0) })
	expectRetriable("init by another producer", func() string { return d.init(7, 0) })
	expectRetriable("commit of an unknown transaction", func() string { return d.end(1001, 0, true, false) })
}

// The coordinator's log has lost the record of the producer's epoch.
func TestAProducerAheadOfItsCoordinatorIsFenced(t *testing.T) {
	d := newFakeHost(t)
	d.expect("first init", d.init(-1, -1), "1001/0")
	before := len(d.log)
	d.expect("add", d.add(1001, 1), "PRODUCER_FENCED")
	d.expect("end", d.end(1001, 1, true, true), "PRODUCER_FENCED")
	d.expect("epoch bump", d.init(1001, 1), "PRODUCER_FENCED")
	if got := len(d.log) - before; got != 3 {
		t.Errorf("records that prove that the coordinator was not replaced: got %d, want 3", got)
	}
	d.start()
	d.expect("new producer", d.init(-1, -1), "1001/1")
}

func TestATransactionEndsWithItsTime(t *testing.T) {
	d := newFakeHost(t)
	d.init(-1, -1)
	d.add(1001, 0)
	d.advance(20 * time.Second)
	d.add(1001, 0)
	if d.advance(9 * time.Second); len(d.markers) != 0 {
		t.Errorf("aborted after 29 of 30 s: %v", d.markers)
	}
	if d.advance(2 * time.Second); fmt.Sprint(d.markers) != "[{1001 1 false 2 [{orders [0 2]}]}]" {
		t.Errorf("after 31 of 30 s: %v", d.markers)
	}
	d.expect("add by the timed-out producer", d.add(1001, 0), "PRODUCER_FENCED")
}

// A new coordinator resumes from the state in the log.
func TestANewCoordinatorEndsWhatWasDecided(t *testing.T) {
	d := newFakeHost(t)
	d.init(-1, -1)
	d.add(1001, 0)
	d.end(1001, 0, true, false)
	d.markers, d.pendingMarkers = nil, nil
	d.start()
	if got := fmt.Sprint(d.markers); got != "[{1001 0 true 0 [{orders [0 2]}]}]" {
		t.Errorf("markers after a coordinator change: got %s", got)
	}
	d.completeMarkers()
	d.start()
	if len(d.pendingMarkers) > 0 {
		t.Errorf("markers were resent for a complete transaction: %v", d.markers)
	}
	d.expect("next transaction", d.add(1001, 0), "1001/0")
	d.start()
	d.advance(31 * time.Second)
	if len(d.pendingMarkers) != 1 {
		t.Errorf("an open transaction did not time out after a coordinator change: %v", d.markers)
	}
}

func TestEachEndHasItsEpoch(t *testing.T) {
	d := newFakeHost(t)
	d.init(-1, -1)
	d.add(1001, 0)
	d.expect("commit", d.end(1001, 0, true, true), "1001/1")
	d.expect("retried commit", d.end(1001, 0, true, true), "CONCURRENT_TRANSACTIONS")
	d.start()
	d.expect("retried commit at a new coordinator", d.end(1001, 0, true, true), "CONCURRENT_TRANSACTIONS")
	d.completeMarkers()
	d.expect("retried commit after completion", d.end(1001, 0, true, true), "1001/1")
	d.start()
	d.expect("retried commit at a third coordinator", d.end(1001, 0, true, true), "1001/1")
	d.expect("late abort", d.end(1001, 0, false, true), "INVALID_TXN_STATE")
	d.expect("abort without a transaction", d.end(1001, 1, false, true), "1001/2")
	d.completeMarkers()
	d.machine.byID.At("shop").epoch = maxProducerEpoch
	d.add(1001, maxProducerEpoch)
	d.expect("commit in the last epoch", d.end(1001, maxProducerEpoch, true, true), "1002/0")
	d.expect("add with the next producer ID while markers are in flight", d.add(1002, 0), "CONCURRENT_TRANSACTIONS")
	d.expect("epoch bump while markers are in flight", d.init(1002, 0), "CONCURRENT_TRANSACTIONS")
	d.completeMarkers()
	d.expect("retried commit in the last epoch", d.end(1001, maxProducerEpoch, true, true), "1002/0")
	d.start()
	d.expect("retried commit in the last epoch at a new coordinator", d.end(1001, maxProducerEpoch, true, true), "1002/0")
	d.expect("add with the next producer ID", d.add(1002, 0), "1002/0")
}

// A deposed coordinator cannot commit a record, so it cannot confirm a partition from stale state.
func TestRepeatedAddPartitionsIsWritten(t *testing.T) {
	d := newFakeHost(t)
	d.expect("first init", d.init(-1, -1), "1001/0")
	d.expect("add", d.add(1001, 0), "1001/0")
	before := len(d.log)
	d.expect("repeated add", d.add(1001, 0), "1001/0")
	if got := len(d.log) - before; got != 1 {
		t.Errorf("batches written: got %d, want 1", got)
	}
}

// A transaction's record must fit into one batch, however small the journal is.
func TestPartitionsOfATransactionAreBounded(t *testing.T) {
	d := newFakeHost(t)
	d.expect("first init", d.init(-1, -1), "1001/0")
	topics := []protocol.AddPartitionsToTxnTopic{{Name: strings.Repeat("x", d.machine.options.MaxPartitionsBytes), Partitions: []int32{0}}}
	var got error
	d.decide(func() { d.machine.AddPartitions("shop", 1001, 0, topics, func(err error) { got = err }) })
	if !errors.Is(got, protocol.ErrInvalidRequest) {
		t.Errorf("transaction record larger than a batch: got %v", got)
	}
	if limit := d.machine.options.MaxPartitionsBytes + recordOverheadBytes; d.machine.MaxDecisionBytes() != limit {
		t.Errorf("reserved bytes per decision: got %d, want %d", d.machine.MaxDecisionBytes(), limit)
	}
}
