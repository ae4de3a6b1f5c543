package replica

import (
	"errors"
	"fmt"

	"barnabas/core/event"
	"barnabas/core/internal/logmatch"
	"barnabas/core/internal/recordstream"
	"barnabas/core/metadata"
	"barnabas/core/mutant"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// Voters that were restored from a backup can give a leader epoch to a second leader. So a follower
// compares content in each epoch and on each connection, before it appends or counts (rule S34). Until
// then it sets NeedsEpochStart, and the leader responds with the checksum of its batch before the fetch
// offset. Only if that differs or is unknown does the follower read batches of both logs.

// maxConcurrentComparisons limits the comparisons, and their connections, for each comparisonQueue.
const maxConcurrentComparisons = 4

// comparison is a comparison of a follower's batches with its leader's.
type comparison struct {
	logmatch.Result
	partition        *Partition
	end              record.Offset // the follower's log end offset
	run              func(t *task.Task, leader logmatch.Reader) (logmatch.Result, error)
	isDone, isLogged bool
	fetchFailures    int // the fetcher's count when the comparison was done
}

// isStale reports whether the leader may have restarted since the comparison. A closed connection is
// not enough for that, or a comparison that outlasts the idle timeout would repeat forever.
func (c *comparison) isStale(f *fetcher) bool { return c.isDone && c.fetchFailures != f.failures }

// comparisonQueue has comparisons with one leader broker that have not started yet.
type comparisonQueue struct {
	waiting   ordered.Queue[*comparison]
	comparers int
}

func (f *fetcher) comparers() int {
	return f.inSyncComparisons.comparers + f.otherComparisons.comparers
}

// isComparing reports whether a comparer has yet to end the partition's suspension.
func (s *fetchState) isComparing() bool {
	return s.comparison != nil && !s.comparison.isDone || s.transactionSearch != nil && !s.transactionSearch.isDone
}

// needsComparison reports whether the follower has records that it has yet to compare.
func (p *Partition) needsComparison() bool {
	if mutant.On(mutant.EqualEpochsTrusted) {
		return false
	}
	s := &p.fetchState
	return s.comparedOn != s.fetcher.connection && p.Log.LocalStart() < p.Log.End()
}

// matchContent is called for a response that has accepted the follower's offset and epoch. It reports
// whether the content matches too. If not, it takes the next step toward that.
func (p *Partition) matchContent(row *protocol.FetchPartitionData) (matches bool) {
	s, end := &p.fetchState, p.Log.End()
	switch c := s.comparison; {
	case p.beganEpochTooEarly(row.Records.Bytes):
		p.truncate(end) // drops only that epoch
		return false
	case !p.needsComparison():
	case row.LastChecksum >= 0 && row.LastChecksum == storage.MatcherOf(p.Log).Checksum(end):
	case c == nil || c.end != end || c.isStale(s.fetcher):
		p.manager.env.Probe.Hit(simhook.ProbeBatchesCompared)
		s.comparison = p.newComparison()
		s.fetcher.startComparison(s.comparison)
		return false
	case !c.isDone:
		s.fetcher.suspend(p)
		return false
	case p.rejects(c.Result, row):
		// This response was requested after the comparison, so the batches were those of a leader, which
		// never truncates.
		p.setAsideDifference(c)
		return false
	}
	s.comparedOn, s.comparison = s.fetcher.connection, nil
	return true
}

// beganEpochTooEarly reports whether the log ends with an epoch without records, although the leader's
// next batches are of an earlier one.
func (p *Partition) beganEpochTooEarly(batches []byte) bool {
	epochs := p.Log.Epochs().All()
	if len(batches) == 0 || len(epochs) == 0 || epochs[len(epochs)-1].Start < p.Log.End() {
		return false
	}
	h, err := record.ParseHeader(batches)
	return err == nil && h.LeaderEpoch < p.Log.Epochs().Latest()
}

// predatesRebuild reports whether the quorum was rebuilt since this replica last caught up.
func (p *Partition) predatesRebuild() bool {
	return metadata.WasRebuiltBetween(int32(p.Log.CaughtUpEpoch()), int32(p.epoch))
}

// rejects reports whether the follower must give up its records after the equal ones. After a rebuild
// it also distrusts those that the leader has compacted away, unless an election may rely on it.
func (p *Partition) rejects(r logmatch.Result, row *protocol.FetchPartitionData) bool {
	lacksCommitted := int64(p.Log.End()) < row.HighWatermark
	return r.Differs || r.IsCompactedAway && p.predatesRebuild() && lacksCommitted
}

// skipCorruptBefore returns the start of the corrupt range that precedes the offset, or else the offset.
// After a rebuild it skips nothing, because rejects must know what the leader has compacted.
func (p *Partition) skipCorruptBefore(offset record.Offset) record.Offset {
	for _, r := range p.Log.CorruptRanges() {
		if r[0] < offset && offset <= r[1] && !p.predatesRebuild() {
			return r[0]
		}
	}
	return offset
}

func (p *Partition) setAsideDifference(c *comparison) {
	from, finding := max(c.EqualEnd, p.Log.Start()), "differ from"
	if !c.Differs {
		finding = "cannot be compared with"
	}
	if !c.isLogged {
		c.isLogged = true
		event.ReplicaOtherHistory.Logf(p.manager.env.Log,
			"OTHER HISTORY: offsets %d to %d of %s %s those of the leader, broker %d, although the leader epochs match; "+
				"the metadata was restored or rebuilt, and these records are set aside; see barnabas quarantine list",
			from, c.end-1, p.Log.Name, finding, p.leader)
	}
	storage.MatcherOf(p.Log).MarkOtherHistory()
	p.truncate(from)
}

// newComparison returns a comparison that searches backward for an equal batch.
func (p *Partition) newComparison() *comparison {
	c, m := &comparison{partition: p, end: p.Log.End()}, p.manager
	c.run = func(t *task.Task, leader logmatch.Reader) (logmatch.Result, error) {
		readOwn := func(t *task.Task, request []byte) ([]byte, error) { return m.directory.ServeRepair(t, request), nil }
		compareRecords := func(a, b []byte) (sharesRecords, differs bool) {
			//core:task only the task t calls it
			m.env.Work.Do(func(int) { sharesRecords, differs = recordstream.CompareShared(a, b) }).Wait(t)
			return sharesRecords, differs
		}
		own := storage.MatcherOf(p.Log).ReaderOf(t, readOwn)
		return logmatch.Compare(own, leader, p.Log.LocalStart(), c.end, p.skipCorruptBefore, compareRecords)
	}
	return c
}

// startComparison suspends the partition's fetches until the comparison has run.
func (f *fetcher) startComparison(c *comparison) {
	f.suspend(c.partition)
	q := &f.otherComparisons
	if c.partition.IsInSync(f.manager.self) {
		q = &f.inSyncComparisons
	}
	q.waiting.Push(c)
	if q.comparers < maxConcurrentComparisons {
		q.comparers++
		f.manager.env.Loop.Go("compare logs", (&comparer{fetcher: f, queue: q}).run)
	}
}

// comparer runs the comparisons of a queue, one at a time. It has a connection of its own, because a
// parked fetch would delay its requests.
type comparer struct {
	*fetcher
	queue   *comparisonQueue
	current *comparison
	donor   *wire.Peer
}

func (w *comparer) run(t *task.Task) {
	for w.queue.waiting.Len() > 0 {
		w.current = w.queue.waiting.Pop()
		w.compare(t)
	}
	w.disconnect()
	w.queue.comparers--
}

func (w *comparer) compare(t *task.Task) {
	c, p, m := w.current, w.current.partition, w.manager
	result, err := c.run(t, storage.MatcherOf(p.Log).ReaderOf(t, w.send))
	if w.isObsolete() {
		return
	}
	s, resumeAt := &p.fetchState, m.after(0)
	if err != nil {
		s.comparison, s.transactionSearch = nil, nil
		s.failedComparisons++
		if s.failedComparisons == 2 { // the leader has responded to a fetch in between
			event.ReplicaAppendError.Logf(m.env.Log, "replica of %s: %v", p.Log.Name,
				fmt.Errorf("its comparison with the leader's log has failed, and will be retried: %w", err))
		}
		resumeAt = m.after(m.options.FetchBackoff)
	} else {
		c.Result, c.isDone, c.fetchFailures = result, true, w.failures
	}
	// A delay also discards the response to a fetch that was sent before now.
	throttledUntil, _ := p.throttleFetch(0)
	w.delay(p, max(resumeAt, throttledUntil))
	w.wake.Raise()
}

func (w *comparer) isObsolete() bool {
	s := &w.current.partition.fetchState
	return w.manager.stopped || s.comparison != w.current && s.transactionSearch != w.current
}

// send implements storage.Donor for the leader, within the follower quota.
func (w *comparer) send(t *task.Task, request []byte) ([]byte, error) {
	m, p := w.manager, w.current.partition
	if until, waits := p.throttleFetch(0); waits && !w.isObsolete() {
		t.Sleep(until)
	}
	if w.isObsolete() {
		return nil, errors.New("the replica no longer follows this leader")
	}
	if w.donor == nil {
		w.donor = wire.NewPeer(m.env, w.address, wire.ClientFetcher, wire.FetchResponseBytesMax, m.options.WireObserver)
		w.donor.ExpectNode(w.leader)
	}
	response, err := m.fetchForRepair(t, w.donor, request, m.options.RequestTimeout)
	if err != nil {
		w.disconnect() // the leader may have a new address
	}
	p.throttleFetch(len(response))
	return response, err
}

func (w *comparer) disconnect() {
	if w.donor != nil {
		w.donor.Close()
		w.donor = nil
	}
}
