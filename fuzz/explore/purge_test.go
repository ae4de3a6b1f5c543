package explore_test

import (
	"fmt"
	"hash/maphash"
	"slices"
	"testing"

	"barnabas/fuzz/explore"
	"barnabas/fuzz/sample"
)

// This model has three replicas of a compacted log with one key (rule S33). Any time may pass between
// two steps, so a tombstone or marker can expire whenever it is the last trace of its records.

// The log's records, by offset.
const (
	purgeTxnValue = iota
	purgeMarker
	purgePlainValue
	purgeTombstone
	purgeRecords
)

var purgeRecordNames = [purgeRecords]string{"the transaction's value", "the marker", "the plain value", "the tombstone"}

// purgeRules are the parts of rule S33, and the alternatives to it.
type purgeRules struct {
	leaderWaits   bool // a leader purges only what all replicas have fetched
	followersWait bool // so do followers
	awaitsClean   bool // and only once no replica has the records that it applies to

	copiesAgain      bool // a follower below its leader's purged end empties its log
	inherits         bool // a copy takes over the purged end
	purgeEndsCopy    bool // a copy starts over if its leader purges more
	electionEndsCopy bool // or if the leader changes

	resumes            bool // unless the leader has purged only below the copy's clean end
	lowersCleanEnd     bool // which is the lowest of all leaders that the copy has used
	checksHistory      bool // and applies only if the leader has the same record before it
	checksTransactions bool // and has a record of each transaction that is open in the copy
	repairForgets      bool // a repair discards the clean end
}

var ruleS33 = purgeRules{
	copiesAgain: true, inherits: true, purgeEndsCopy: true, electionEndsCopy: true,
	resumes: true, lowersCleanEnd: true, checksHistory: true, checksTransactions: true, repairForgets: true,
}

// purgeCleanEnd is an offset below which a log has no record that a later one below it replaces.
type purgeCleanEnd struct {
	offset    uint8
	isOfStray bool // the record before the offset is the stray one, which its leader epoch shows
}

type purgeReplica struct {
	has            [purgeRecords]bool
	end, purgedEnd uint8
	isCopying      bool          // in memory, so a restart has the effect of an election
	copiedClean    purgeCleanEnd // stored
}

// needs reports whether the replica has a record that the marker or the tombstone applies to.
func (r purgeReplica) needs(offset uint8) bool {
	return r.has[purgeTxnValue] || offset == purgeTombstone && r.has[purgePlainValue]
}

type purgeWorld struct {
	purgeRules
	aborts   bool
	replicas [3]purgeReplica
	leader   uint8
	// hasStray means that the tombstone's offset holds a stray record of another key, until an unclean
	// election truncates it.
	hasStray bool
	// How many more disks may be replaced, and return to an earlier state, how many more repairs may
	// bring back a value, and how many more responses may come from a release that sends no clean end.
	replacements, restores, repairs, oldResponses uint8
}

const (
	purgeFetch = iota
	purgeRemove
	purgeElect
	purgeRollBack
	purgeFetchFromOld
	purgeRepair
	purgeElectUncleanly
)

func (w purgeWorld) Moves(moves []explore.Move) []explore.Move {
	for i, r := range w.replicas {
		add := func(isPossible bool, kind int, offset uint8) {
			if isPossible {
				moves = append(moves, explore.Move(kind<<16|i<<8|int(offset)))
			}
		}
		leads, leaderEnd := uint8(i) == w.leader, w.replicas[w.leader].end
		add(r.end < leaderEnd || leads && r.end < purgeRecords, purgeFetch, r.end)
		add(r.end < leaderEnd && w.oldResponses > 0, purgeFetchFromOld, r.end)
		add(!leads && r.end == leaderEnd, purgeElect, 0)
		add(!leads && r.end == purgeTombstone && w.hasStray, purgeElectUncleanly, 0)
		add(!leads && w.repairs > 0 && w.mayRegainValue(r), purgeRepair, purgePlainValue)
		for offset := range r.end {
			add(r.has[offset] && w.mayRemove(r, leads, offset), purgeRemove, offset)
			add(!leads && (offset == 0 && w.replacements > 0 || offset > 0 && w.restores > 0), purgeRollBack, offset)
		}
	}
	return moves
}

// mayRegainValue reports whether a repair can merge the plain value from another replica into a log
// that ends before the tombstone.
func (w purgeWorld) mayRegainValue(r purgeReplica) bool {
	hasValue := func(r purgeReplica) bool { return r.has[purgePlainValue] }
	return r.end == purgeTombstone && !hasValue(r) && slices.ContainsFunc(w.replicas[:], hasValue)
}

func (w purgeWorld) mayRemove(r purgeReplica, leads bool, offset uint8) bool {
	switch offset {
	case purgeTxnValue:
		return r.has[purgeMarker] && (w.aborts || r.has[purgePlainValue] || r.has[purgeTombstone])
	case purgePlainValue:
		return r.has[purgeTombstone]
	}
	waits := leads && w.leaderWaits || w.followersWait
	return !r.needs(offset) && !slices.ContainsFunc(w.replicas[:], func(other purgeReplica) bool {
		return waits && other.end <= offset || w.awaitsClean && other.needs(offset)
	})
}

func (w purgeWorld) After(m explore.Move) (purgeWorld, error) {
	id, offset := uint8(m>>8), uint8(m)
	r := &w.replicas[id]
	switch m >> 16 {
	case purgeFetch:
		w.fetch(r, true)
	case purgeFetchFromOld:
		w.fetch(r, false)
		w.oldResponses--
	case purgeRepair:
		r.has[purgePlainValue], r.isCopying = true, false
		if w.repairForgets {
			r.copiedClean = purgeCleanEnd{}
		}
		w.repairs--
	case purgeElectUncleanly:
		for i := range w.replicas {
			w.replicas[i].end = min(w.replicas[i].end, purgeTombstone)
		}
		w.leader, w.hasStray = id, false
		w.endCopies(w.electionEndsCopy)
	case purgeRemove:
		r.has[offset] = false
		if offset == purgeMarker || offset == purgeTombstone {
			r.purgedEnd = max(r.purgedEnd, offset+1)
			w.endCopies(id == w.leader && w.purgeEndsCopy)
		}
	case purgeElect:
		w.leader = id
		w.endCopies(w.electionEndsCopy)
	case purgeRollBack:
		*r = purgeReplica{end: offset}
		for i := range offset {
			r.has[i] = true
		}
		if offset == 0 {
			w.replacements--
		} else {
			w.restores--
		}
	}
	for _, offset := range []uint8{purgeMarker, purgeTombstone} {
		isStray := w.hasStray && offset == purgeTombstone
		if r.end > offset && r.needs(offset) && !r.has[offset] && !isStray {
			return w, fmt.Errorf("agreement: replica %d has a value without %s", id, purgeRecordNames[offset])
		}
	}
	return w, nil
}

func (w *purgeWorld) fetch(r *purgeReplica, sendsCleanEnd bool) {
	leader := &w.replicas[w.leader]
	if r == leader {
		r.has[r.end] = !w.hasStray || r.end != purgeTombstone
		r.end++
		return
	}
	var offered, confirmed purgeCleanEnd
	if sendsCleanEnd && w.resumes {
		offered, confirmed = w.cleanEndOf(leader), w.confirm(r.copiedClean)
	}
	r.isCopying = r.isCopying || r.end == 0
	if w.copiesAgain && r.end < leader.purgedEnd {
		mayLackMarker := r.end == purgeMarker && r.has[purgeTxnValue] && !leader.has[purgeTxnValue]
		r.isCopying = r.isCopying || leader.purgedEnd <= confirmed.offset && !(mayLackMarker && w.checksTransactions)
		if !r.isCopying {
			*r = purgeReplica{}
			return
		}
		if w.inherits {
			r.purgedEnd = max(r.purgedEnd, leader.purgedEnd)
		}
	}
	switch {
	case r.end == 0:
		r.copiedClean = offered
	case r.end >= r.copiedClean.offset || !w.lowersCleanEnd:
	case offered.offset < confirmed.offset:
		r.copiedClean = offered
	default:
		r.copiedClean = confirmed
	}
	r.has[r.end] = leader.has[r.end]
	r.end++
}

// cleanEndOf returns the highest clean end that a leader can offer: that of its own compaction, or the
// one that it has copied. A lower offer only makes followers start over more often.
func (w *purgeWorld) cleanEndOf(r *purgeReplica) purgeCleanEnd {
	end := r.end
	switch {
	case r.has[purgeTxnValue] && w.aborts:
		end = 0
	case r.has[purgeTxnValue] && r.has[purgePlainValue]:
		end = purgePlainValue
	case r.has[purgeTombstone] && r.needs(purgeTombstone):
		end = purgeTombstone
	case r.end == purgeMarker: // compaction stops at the last stable offset
		end = 0
	}
	if copied := w.confirm(r.copiedClean); copied.offset > end {
		return copied
	}
	return purgeCleanEnd{offset: end, isOfStray: w.hasStray && end == purgeRecords}
}

// confirm returns the clean end if it belongs to the leader's history, and otherwise none.
func (w *purgeWorld) confirm(c purgeCleanEnd) purgeCleanEnd {
	if w.checksHistory && (c.isOfStray && !w.hasStray || c.offset > w.replicas[w.leader].end) {
		return purgeCleanEnd{}
	}
	return c
}

func (w *purgeWorld) endCopies(applies bool) {
	for i := range w.replicas {
		w.replicas[i].isCopying = w.replicas[i].isCopying && !applies
	}
}

var stateSeed = maphash.MakeSeed()

func (w purgeWorld) Key() uint64 { return maphash.Comparable(stateSeed, w) }

func (w purgeWorld) Tell(m explore.Move) string {
	name := purgeRecordNames[uint8(m)]
	return fmt.Sprintf("replica %d %s", uint8(m>>8), [...]string{
		purgeFetch: "appends at the offset of " + name, purgeRemove: "removes " + name, purgeElect: "is elected",
		purgeRollBack: "returns to its state before " + name, purgeRepair: "regains " + name + " in a repair",
		purgeFetchFromOld:   "appends at the offset of " + name + ", and gets no clean end",
		purgeElectUncleanly: "is elected without the stray record",
	}[m>>16])
}

func TestPurgeInvariants(t *testing.T) {
	sample.Skip(t)
	worlds := []purgeWorld{{hasStray: true}}
	if *large {
		worlds = append(worlds, purgeWorld{replacements: 1, restores: 1}, purgeWorld{replacements: 1, repairs: 1, oldResponses: 1})
	}
	for _, w := range worlds {
		for _, aborts := range []bool{false, true} {
			w.purgeRules, w.aborts = ruleS33, aborts
			r := explore.Walk(w, maxStates)
			if t.Log(r); !r.Complete {
				t.Fail()
			}
		}
	}
}

func TestPurgeNeedsItsRules(t *testing.T) {
	type rules = purgeRules
	without := func(part func(*rules) *bool) rules {
		r := ruleS33
		*part(&r) = false
		return r
	}
	for _, c := range []struct {
		name  string
		world purgeWorld
	}{
		{"only-leader-keeps-markers", purgeWorld{purgeRules: rules{leaderWaits: true}, aborts: true}},
		{"purge-once-all-fetched", purgeWorld{purgeRules: rules{followersWait: true}, aborts: true, replacements: 1}},
		{"purge-once-all-compacted", purgeWorld{purgeRules: rules{followersWait: true, awaitsClean: true}, aborts: true, restores: 1}},
		{"purge-not-inherited", purgeWorld{purgeRules: without(func(r *rules) *bool { return &r.inherits }), aborts: true}},
		{"copy-outlasts-purge", purgeWorld{purgeRules: without(func(r *rules) *bool { return &r.purgeEndsCopy }), aborts: true}},
		{"copy-outlasts-leader", purgeWorld{purgeRules: without(func(r *rules) *bool { return &r.electionEndsCopy }), aborts: true}},
		{"clean-end-of-first-leader", purgeWorld{purgeRules: without(func(r *rules) *bool { return &r.lowersCleanEnd })}},
		{"clean-end-of-other-history", purgeWorld{purgeRules: without(func(r *rules) *bool { return &r.checksHistory }), hasStray: true}},
		{"copy-resumes-in-transaction", purgeWorld{purgeRules: without(func(r *rules) *bool { return &r.checksTransactions })}},
		{"clean-end-outlasts-repair", purgeWorld{purgeRules: without(func(r *rules) *bool { return &r.repairForgets }), repairs: 1}},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := explore.Walk(c.world, maxStates)
			if t.Log(r); r.Err == nil {
				t.Error("got no violation")
			}
		})
	}
}
