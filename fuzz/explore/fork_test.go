package explore_test

import (
	"fmt"
	"hash/maphash"
	"testing"

	"barnabas/fuzz/explore"
	"barnabas/fuzz/sample"
)

// In this model the metadata can return to an earlier state, and then gives its leader epochs to other
// leaders (rule S34). Any replica can be elected, because a stale ISR proves nothing. All batches have
// two records and equal headers, and compaction can remove any record from any log.

type forkBatch struct {
	epoch, id uint8
	removed   uint8 // a bit for each record
}

const forkBothRecords = 0b11

// sharesRecord reports whether both batches have a record at the same offset.
func (a forkBatch) sharesRecord(b forkBatch) bool { return a.removed|b.removed != forkBothRecords }

func (a forkBatch) isSame(b forkBatch) bool { return a.epoch == b.epoch && a.id == b.id }

// forkEvidence is what a follower takes for proof that two batches of one leader epoch are the same.
type forkEvidence uint8

const (
	forkEpochs           forkEvidence = iota
	forkChecksums                     // batches that compaction has changed are skipped
	forkHeaders                       // such batches count as the same
	forkNoContraryRecord              // such batches count as the same unless a shared record differs
	forkSharedRecords                 // rule S34: such batches are skipped only if they share no record
)

type forkLog struct {
	batches [3]forkBatch
	end     uint8
}

type forkWorld struct {
	evidence      forkEvidence
	logs          [3]forkLog
	leader, epoch uint8
	// How many more of each may occur. A retry appends the last batch of any log again.
	appends, elections, forks, retries, removals uint8
	// isHidden means that compaction has removed every record that would have shown a fork. That is a
	// limit of the rule, so the exploration ends there.
	isHidden bool
}

const (
	forkAppend = iota
	forkRetry
	forkFetch
	forkElect
	forkRemove
)

func (w forkWorld) Moves(moves []explore.Move) []explore.Move {
	if w.isHidden {
		return moves
	}
	for i, l := range w.logs {
		add := func(isPossible bool, kind int, argument uint8) {
			if isPossible {
				moves = append(moves, explore.Move(kind<<16|i<<8|int(argument)))
			}
		}
		canAppend := uint8(i) == w.leader && int(l.end) < len(l.batches)
		add(canAppend && w.appends > 0, forkAppend, w.appends)
		for _, other := range w.logs {
			if other.end > 0 {
				add(canAppend && w.retries > 0, forkRetry, other.batches[other.end-1].id)
			}
		}
		add(uint8(i) != w.leader, forkFetch, 0)
		for record := range 2 * l.end {
			add(w.removals > 0 && l.batches[record/2].removed&(1<<(record%2)) == 0, forkRemove, record)
		}
		for epoch := range w.epoch + 2 {
			isNewToLog := epoch > 0 && (l.end == 0 || l.batches[l.end-1].epoch < epoch)
			add(isNewToLog && w.elections > 0 && (epoch > w.epoch || w.forks > 0), forkElect, epoch)
		}
	}
	return moves
}

func (w forkWorld) After(m explore.Move) (forkWorld, error) {
	id, argument := uint8(m>>8), uint8(m)
	l, leader := &w.logs[id], &w.logs[w.leader]
	switch m >> 16 {
	case forkAppend:
		l.batches[l.end], l.end, w.appends = forkBatch{epoch: w.epoch, id: argument}, l.end+1, w.appends-1
	case forkRetry:
		l.batches[l.end], l.end, w.retries = forkBatch{epoch: w.epoch, id: argument}, l.end+1, w.retries-1
	case forkElect:
		if argument <= w.epoch {
			w.forks--
		}
		w.leader, w.epoch, w.elections = id, argument, w.elections-1
	case forkRemove:
		l.batches[argument/2].removed |= 1 << (argument % 2)
		w.removals--
	case forkFetch:
		end := w.matchingEnd(l, leader)
		clear(l.batches[end:])
		l.end = end
		for i, ours := range l.batches[:end] {
			theirs := leader.batches[i]
			if !ours.isSame(theirs) && ours.sharesRecord(theirs) {
				return w, fmt.Errorf("log matching: the follower keeps %v, and its leader has %v", l.batches[:end], leader.batches[:end])
			}
			w.isHidden = w.isHidden || !ours.isSame(theirs)
		}
		if l.end < leader.end {
			l.batches[l.end], l.end = leader.batches[l.end], l.end+1
		}
	}
	return w, nil
}

// matchingEnd returns how many batches the follower keeps. It truncates by leader epochs, and then
// searches backward for an equal batch.
func (w forkWorld) matchingEnd(l, leader *forkLog) uint8 {
	end := min(l.end, leader.end)
	for end > 0 && l.batches[end-1].epoch != leader.batches[end-1].epoch {
		end--
	}
	equalEnd, hasDifference := end, false
	for ; equalEnd > 0; equalEnd-- {
		isEqual, differs := w.compare(l.batches[equalEnd-1], leader.batches[equalEnd-1])
		if isEqual {
			break
		}
		hasDifference = hasDifference || differs
	}
	if hasDifference {
		return equalEnd
	}
	return end
}

func (w forkWorld) compare(a, b forkBatch) (isEqual, differs bool) {
	isRewritten := a.removed|b.removed != 0
	switch {
	case a.epoch != b.epoch:
		return false, true
	case w.evidence == forkEpochs, w.evidence == forkHeaders && isRewritten:
		return true, false
	case w.evidence == forkChecksums && isRewritten && a != b:
		return false, false
	case !a.sharesRecord(b):
		return w.evidence == forkNoContraryRecord, false
	}
	return a.id == b.id, a.id != b.id
}

func (w forkWorld) Key() uint64 { return maphash.Comparable(stateSeed, w) }

func (w forkWorld) Tell(m explore.Move) string {
	argument := fmt.Sprint(uint8(m))
	return fmt.Sprintf("replica %d %s", uint8(m>>8), [...]string{
		forkAppend: "appends batch " + argument, forkRetry: "appends a retry of batch " + argument, forkFetch: "fetches",
		forkElect: "is elected in epoch " + argument, forkRemove: "removes the record at offset " + argument,
	}[m>>16])
}

func TestForkInvariants(t *testing.T) {
	compacted := forkWorld{appends: 3, elections: 2, forks: 1, removals: 2, evidence: forkSharedRecords}
	if *large {
		compacted.appends, compacted.removals = 4, 3
	}
	for _, w := range sample.Every(t, 3, []forkWorld{
		{appends: 3, elections: 3, retries: 1},
		{appends: 4, elections: 3, forks: 2, evidence: forkSharedRecords},
		compacted,
	}) {
		r := explore.Walk(w, maxStates)
		if t.Log(r); !r.Complete {
			t.Fail()
		}
	}
}

func TestForkNeedsItsRules(t *testing.T) {
	for _, c := range []struct {
		name  string
		world forkWorld
	}{
		{"equal-epochs-trusted", forkWorld{appends: 2, elections: 2, forks: 1}},
		{"rewritten-batches-skipped", forkWorld{appends: 2, elections: 2, forks: 1, removals: 1, evidence: forkChecksums}},
		{"equal-headers-trusted", forkWorld{appends: 2, elections: 2, forks: 1, removals: 1, evidence: forkHeaders}},
		{"disjoint-batches-trusted", forkWorld{appends: 4, elections: 2, forks: 1, removals: 2, evidence: forkNoContraryRecord}},
		// This is a limit of the rule.
		{"retry-hides-fork", forkWorld{appends: 3, elections: 2, forks: 1, retries: 1, evidence: forkSharedRecords}},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := explore.Walk(c.world, maxStates)
			if t.Log(r); r.Err == nil {
				t.Error("got no violation")
			}
		})
	}
}
