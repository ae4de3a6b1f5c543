package explore_test

import (
	"fmt"
	"os"
	"runtime/debug"
	"strings"
	"testing"

	"barnabas/fuzz/explore"
	"barnabas/fuzz/sample"
)

// checkInvariants returns the first invariant of docs/internals/DESIGN.md that does not hold.
func (w *removal) checkInvariants() error {
	for i := range w.replicas {
		r := &w.replicas[i]
		for k := range i {
			for offset, e := range w.replicas[k].entries {
				if own := r.entries[offset]; e.id != 0 && own.id != 0 && e.epoch == own.epoch && e.id != own.id {
					return fmt.Errorf("log matching: %v and %v differ at offset %d in one epoch", r, w.replicas[k], offset)
				}
			}
		}
		if r.isMember {
			if err := w.checkMember(r); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkMember checks an electable replica. A corrupt record counts, because it keeps its offset.
func (w *removal) checkMember(r *removalReplica) error {
	if r.start < w.confirmedStart {
		return fmt.Errorf("final deletion: a member has %v, and log start %d was confirmed", r, w.confirmedStart)
	}
	for offset := range w.committed.end {
		own, want := r.entries[offset].id, w.committed.entries[offset].id
		switch {
		case want == 0: // deleted before this history began
		case offset >= r.start && own != want, offset < r.start && w.deleted&want == 0:
			return fmt.Errorf("candidate completeness: a member has %v, and %v is committed", r, w.committed)
		case own != 0 && own != want:
			return fmt.Errorf("producer state: a member remembers %v, and %v is committed", r, w.committed)
		}
	}
	return nil
}

// copies returns the records that have an intact copy, in a log or set aside.
func (w *removal) copies() recordSet {
	return w.setAside | w.replicas[0].readable() | w.replicas[1].readable() | w.replicas[2].readable()
}

// protected returns the records of which no step may remove the last copy. A deletion covers its
// offsets in every history.
func (w *removal) protected() (ids recordSet) {
	for _, r := range w.replicas {
		r.advanceStart(min(w.highestStart, r.end))
		ids |= r.readable()
	}
	return ids & w.everCommitted
}

func walkRemoval(left removalBounds, flaw removalFlaw, limit int) explore.Result {
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(1 << 30))
	replicas := [3]removalReplica{{leads: true, isElected: true, isMember: true}, {isMember: true}, {isMember: true}}
	return explore.Walk(&removal{replicas: replicas, left: left, flaw: flaw}, limit)
}

// The invariants hold under corruption, deletions, unclean elections and a rebuilt quorum.
func TestRemovalInvariants(t *testing.T) {
	type b = removalBounds
	for _, test := range sample.Every(t, 5, []struct {
		name         string
		small, large b
	}{
		{"repair", b{records: 2, elections: 1, corruptions: 2}, b{records: 3, elections: 1, corruptions: 3}},
		{"log-start", b{records: 2, elections: 1, deletions: 2}, b{records: 3, elections: 2, deletions: 2}},
		{"unclean", b{records: 2, deletions: 2, unclean: 1}, b{records: 2, elections: 1, deletions: 2, unclean: 1}},
		{"rebuilt-quorum", b{records: 2, elections: 1, rebuilds: 1}, b{records: 2, elections: 2, rebuilds: 1}},
		{
			"combined",
			b{records: 1, elections: 1, corruptions: 1, deletions: 1, rebuilds: 1},
			b{records: 2, elections: 1, corruptions: 1, deletions: 1, rebuilds: 1},
		},
	}) {
		t.Run(test.name, func(t *testing.T) {
			if *large {
				test.small = test.large
			}
			r := walkRemoval(test.small, 0, maxStates)
			t.Logf("%+v: %v", test.small, r)
			if !r.Complete {
				t.Fail()
			}
		})
	}
}

// counterexample is a flaw, and the invariant that it must violate within the bounds.
type counterexample struct {
	name      string
	flaw      removalFlaw
	left      removalBounds
	invariant string
}

func (c counterexample) find(t *testing.T) explore.Result {
	r := walkRemoval(c.left, c.flaw, maxStates)
	t.Log(r)
	if r.Err == nil || !strings.HasPrefix(r.Err.Error(), c.invariant) {
		t.Errorf("got %v, want a violation of %s", r.Err, c.invariant)
	}
	return r
}

// Without any one of these rules an invariant fails, and with it none does in as many steps.
func TestRemovalNeedsItsRules(t *testing.T) {
	type b = removalBounds
	for _, c := range sample.Every(t, 5, []counterexample{
		{"repair-from-any-epoch", repairsFromAnyEpoch, b{records: 2, elections: 1, corruptions: 1}, "log matching"},
		{"truncate-at-corruption", truncatesAtCorruption, b{records: 1, corruptions: 1}, "candidate completeness"},
		{"truncate-without-copy", truncatesWithoutCopy, b{records: 1, unclean: 1}, "last copy"},
		{"confirm-deletion-alone", confirmsDeletionAlone, b{records: 1, deletions: 1}, "final deletion"},
		{"join-without-deletion", joinsWithoutDeletion, b{records: 1, deletions: 1}, "final deletion"},
		{"trust-deleted-offsets", trustsDeletedOffsets, b{records: 2, elections: 1, deletions: 1}, "producer state"},
		{"trust-empty-log", trustsEmptyLog, b{records: 2, deletions: 1, unclean: 1}, "candidate completeness"},
		{"comparison-undoes-deletion", electsWithoutDeletion, b{records: 2, elections: 1, deletions: 1}, "final deletion"},
		{"restored-beside-corrupt", yieldsWithoutWaiting, b{records: 1, elections: 1, corruptions: 1}, "candidate completeness"},
		{"rebuilt-isr-hides-deletion", trustsRebuiltISR, b{records: 2, elections: 1, deletions: 1, rebuilds: 1}, "candidate completeness"},
		{"unclean-keeps-producers", ignoresDeletedEpoch, b{records: 2, elections: 1, deletions: 2, unclean: 1}, "producer state"},
		{"rebuild-without-gap", rebuildsWithoutGap, b{records: 2, elections: 2, rebuilds: 1}, "log matching"},
		{"rebuild-without-clock", rebuildsWithoutClock, b{records: 2, elections: 2, rebuilds: 2}, "log matching"},
	}) {
		t.Run(c.name, func(t *testing.T) {
			if c.flaw == ignoresDeletedEpoch && os.Getenv("TEST_FULL") != "1" {
				t.Skip("runs only with TEST_FULL=1")
			}
			without := c.find(t)
			r := walkRemoval(c.left, 0, 4*without.States)
			if r.Err != nil || !r.Complete && r.Depth <= without.Depth {
				t.Errorf("with the rule: %v", r)
			}
		})
	}
}

// Three elections after a rebuild are too many for a walk from the first state. This one begins with a
// log that deleted a record, one that restarted after it, and one that never had it.
func TestStaleISRElectsHistoriesInTurn(t *testing.T) {
	if os.Getenv("TEST_FULL") != "1" {
		t.Skip("runs only with TEST_FULL=1")
	}
	for _, flaw := range []removalFlaw{trustsCaughtUpEpoch, 0} {
		w := &removal{left: removalBounds{records: 2, elections: 3, deletions: 1, rebuilds: 1}, flaw: flaw}
		leader := &w.replicas[0]
		*leader = removalReplica{leads: true, isElected: true, isMember: true}
		w.produce(leader, 0)
		w.commit(leader, 0)
		w.deleteRecord(leader, 0)
		w.fetch(&w.replicas[1], 0)
		w.rebuildQuorum(leader, 0)
		r := explore.Walk(w, maxStates)
		t.Log(r)
		if flaw == 0 && !r.Complete || flaw != 0 && r.Err == nil {
			t.Errorf("flaw %d: got %v, want a violation only with a flaw", flaw, r.Err)
		}
	}
}

// These counterexamples need no broken rule. They are the limits that docs/internals/DESIGN.md states.
func TestRemovalLimits(t *testing.T) {
	type b = removalBounds
	for _, c := range []counterexample{
		{"corrupt-above-watermark", lacksHighWatermark, b{records: 1, elections: 1, corruptions: 1}, "candidate completeness"},
	} {
		t.Run(c.name, func(t *testing.T) {
			c.find(t)
		})
	}
}
