package storage

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"barnabas/core/record"
	"barnabas/core/storage/internal/journal"
)

// crashHistory holds the states that a process went through. Recovery must produce one of them, no
// older than the last acknowledged one (rule S7). Only large appends may be missing from it (J13).
type crashHistory struct {
	states    []recordedState
	marks     journal.Marks // when the process ended
	isClosed  bool          // the process stopped cleanly
	lostCache bool          // unsynced writes may have been lost since
}

type recordedState struct {
	sequence uint64 // of the commit that completes the state
	node     nodeModel
	logs     []recordedLog
}

// recordedLog is the state of a log, or zero if it did not exist.
type recordedLog struct {
	of       *fuzzedLog
	model    logModel
	metadata []int64
	guard    guard
	// The first large appends that had no journal entry, and that were not synced.
	pendingFrom, unsyncedFrom record.Offset
	durableStart, durableEnd  record.Offset
}

// metadataOf lists the leader epochs of a log, and its producers if those are exact.
func (m *logModel) metadataOf(l *Log) []int64 {
	all := []int64{int64(l.epochs.Before())}
	for _, e := range l.epochs.All() {
		all = append(all, int64(e.Epoch), int64(e.Start))
	}
	if m.hasInexactProducers {
		return all
	}
	for id, p := range l.producers.All {
		all = append(all, id, int64(p.Epoch), int64(p.CoordinatorEpoch), p.MarkerTimestamp)
		for _, b := range p.Window() {
			all = append(all, int64(b.FirstSequence), int64(b.LastSequence), int64(b.Base), int64(b.End), b.MaxTimestamp)
		}
	}
	return all
}

// recordState must follow each change that has a journal entry of its own.
func (f *fuzzer) recordState() {
	d := f.directory
	s := recordedState{d.journal.LastSequence(), f.node, make([]recordedLog, len(f.logs))}
	if d.Failure() != nil {
		s.sequence = math.MaxUint64
	}
	for i, l := range f.logs {
		if l != nil {
			s.logs[i] = recordedLog{
				l, l.model, l.model.metadataOf(l.Log), l.guard(), l.large.journaledEnd(), firstUnsyncedLargeAppend(l.Log),
				l.DurableStart(), l.DurableEnd(),
			}
		}
	}
	f.history.states = append(f.history.states, s)
}

// recordGuarantees records what has become durable by the end of a process.
func (f *fuzzer) recordGuarantees() {
	f.recordState()
	f.history.marks = f.directory.journal.Marks()
	for _, s := range f.history.states {
		for i := range s.logs {
			if l := &s.logs[i]; l.of != nil && !l.guard.isChanged() {
				l.unsyncedFrom = firstUnsyncedLargeAppend(l.of.Log)
			}
		}
	}
}

// allowed returns the states that recovery may produce.
func (h *crashHistory) allowed() []recordedState {
	first, survives := 0, h.marks.Written
	if h.lostCache {
		survives = h.marks.Durable
	}
	for i, s := range h.states {
		if s.sequence <= survives || h.isClosed {
			first = i
		}
	}
	return h.states[first:]
}

// matches reports whether the directory was recovered from this state.
func (s *recordedState) matches(d *Directory, losesUnsynced bool) bool {
	logs := 0
	for i := range s.logs {
		if want := &s.logs[i]; want.of != nil {
			logs++
			if l := d.Logs().At(want.of.Number); l == nil || !want.matches(l, losesUnsynced) {
				return false
			}
		}
	}
	return logs == d.Logs().Len() && s.node == nodeModel{string(d.QuorumState()), d.BrokerEpoch()}
}

func (r *recordedLog) matches(l *Log, losesUnsynced bool) bool {
	m, safeEnd := &r.model, r.pendingFrom
	if losesUnsynced {
		safeEnd = min(safeEnd, r.unsyncedFrom)
	}
	switch {
	case l.TopicID != r.of.TopicID || l.Name != r.of.Name || l.Start() != m.start || l.LocalStart() != m.localStart:
		return false
	case l.End() == m.end:
		return slices.Equal(m.metadataOf(l), r.metadata)
	case l.End() < safeEnd || l.End() != m.boundary(l.End()):
		return false
	}
	return l.End() == m.localStart || l.Epochs().At(l.End()-1) == m.batches[m.index(l.End()-1)].LeaderEpoch
}

// adoptRecovered checks the outcome of a recovery, and continues the model from there.
func (f *fuzzer) adoptRecovered(d *Directory) {
	h := &f.history
	allowed, losesUnsynced := h.allowed(), h.lostCache && !h.isClosed && f.options.Durability == Replicated
	last, found := allowed[len(allowed)-1], len(allowed)-1
	for found >= 0 && !allowed[found].matches(d, losesUnsynced) {
		found--
	}
	if found < 0 {
		panic(describeMismatch(d, allowed))
	}
	f.directory, f.node = d, allowed[found].node
	for i, r := range allowed[found].logs {
		f.logs[i] = r.of
		if l := r.of; l != nil {
			l.Log, l.model = d.Logs().At(l.Number), r.model
			l.model.truncateLike(l.Log)
			l.configure()
			mustHold(l.DurableEnd() == l.End(), "%s: recovered durable end %d, log end %d", l.Name, l.DurableEnd(), l.End())
		}
		if before := last.logs[i]; before.of != nil && (!losesUnsynced || before.of.alwaysSync) {
			before.checkAcknowledged(r.of)
		}
	}
	f.epoch++
	*h = crashHistory{}
	f.recordState()
	h.states[0].sequence = 0
}

// checkAcknowledged checks that the recovered log, which may be nil, has what the durable offsets
// had promised (rule S1).
func (r *recordedLog) checkAcknowledged(l *fuzzedLog) {
	if r.durableEnd <= r.model.localStart {
		return
	}
	last := r.model.batches[r.model.index(r.durableEnd-1)]
	mustHold(l != nil && slices.Contains(l.model.batches, last) && l.Start() >= r.durableStart,
		"%s: the durable offsets [%d, %d) were not recovered", r.of.Name, r.durableStart, r.durableEnd)
}

func describeMismatch(d *Directory, allowed []recordedState) string {
	var text strings.Builder
	fmt.Fprintf(&text, "recovery matches no allowed state: got {%s %d}\n", d.QuorumState(), d.BrokerEpoch())
	for _, l := range d.Logs().All {
		fmt.Fprintf(&text, "  %d %s [%d, %d, %d) %d\n", l.Number, l.Name, l.Start(), l.LocalStart(), l.End(), new(logModel).metadataOf(l))
	}
	for _, s := range []recordedState{allowed[0], allowed[len(allowed)-1]} {
		fmt.Fprintf(&text, "oldest and newest of %d: %v\n", len(allowed), s.node)
		for _, r := range s.logs {
			if r.of != nil {
				fmt.Fprintf(&text, "  %d %s [%d, %d, %d) pending from %d, unsynced from %d, %d\n",
					r.of.Number, r.of.Name, r.model.start, r.model.localStart, r.model.end, r.pendingFrom, r.unsyncedFrom, r.metadata)
			}
		}
	}
	return text.String()
}
