package explore_test

import (
	"fmt"
	"os"
	"runtime/debug"
	"strings"
	"testing"

	"barnabas/core/controller"
	"barnabas/core/metadata"
	"barnabas/core/record"
	"barnabas/fuzz/explore"
)

// ranking is a partition on three brokers, on which the controller's BestLog is explored. Its steps
// are coarser than those of cluster, so that it reaches many more leader epochs: appends are durable
// at once, and only the current leader commits. An ELR member is like an ISR member that stalls.
type ranking struct {
	replicas  [3]rankedReplica
	committed string
	epoch     int8
	rankingBounds
	flaw rankingFlaw
}

// rankingBounds are the appends and elections that are left.
type rankingBounds struct{ records, elections int8 }

type rankedReplica struct {
	log        string // the leader epoch of each record, as a digit
	epoch      int8   // the leader epoch that it has learned
	caughtUp   int8
	epochStart int8 // if it leads
	leads      bool // in its epoch
	isElected  bool // in the current epoch
	isMember   bool
}

// rankingFlaw is a part of rule S27 that is left out.
type rankingFlaw int8

const (
	noFlaw rankingFlaw = iota
	ranksByLastRecord
	countsBeforeEpochIsStored
	storesBeforeEpochStart
	truncationForgetsEpoch
)

// rankingSteps are the steps of a replica. One that is not possible changes nothing.
var rankingSteps = []struct {
	name string
	take func(*ranking, *rankedReplica)
}{
	{"is elected from the ISR", (*ranking).electMember},
	{"wins a log comparison", (*ranking).electByComparison},
	{"learns the leader epoch", (*ranking).learn},
	{"appends or fetches", (*ranking).extend},
	{"stores its leader epoch", (*ranking).storeEpoch},
	{"joins or leaves the ISR", (*ranking).toggleMember},
	{"commits", (*ranking).commit},
}

func (w *ranking) electMember(r *rankedReplica) {
	if !r.isMember || w.elections == 0 {
		return
	}
	w.epoch, w.elections = w.epoch+1, w.elections-1
	for i := range w.replicas {
		w.replicas[i].isElected = &w.replicas[i] == r
	}
}

// electByComparison elects a non-member. The members stay electable, as in the ELR.
func (w *ranking) electByComparison(r *rankedReplica) {
	for i := range w.replicas {
		if member := &w.replicas[i]; w.elections > 0 && !r.isMember && member.isMember && w.beats(r, member) {
			r.isMember = true
			w.electMember(r)
			w.learn(r)
		}
	}
}

func (w *ranking) learn(r *rankedReplica) {
	if r.epoch == w.epoch {
		return
	}
	if r.epoch, r.leads, r.epochStart = w.epoch, r.isElected, 0; r.leads {
		r.epochStart = int8(len(r.log))
	}
}

// leaderOf returns the leader of the replica's epoch, which may have been deposed, or nil.
func (w *ranking) leaderOf(r *rankedReplica) *rankedReplica {
	for i := range w.replicas {
		if leader := &w.replicas[i]; leader.leads && leader.epoch == r.epoch {
			return leader
		}
	}
	return nil
}

func (w *ranking) extend(r *rankedReplica) {
	switch leader := w.leaderOf(r); {
	case leader == nil:
	case leader == r && w.records > 0:
		r.log, r.caughtUp, w.records = r.log+string(rune('0'+r.epoch)), r.epoch, w.records-1
	case !strings.HasPrefix(leader.log, r.log):
		if r.log = r.log[:len(r.log)-1]; w.flaw == truncationForgetsEpoch {
			r.caughtUp = 0
		}
	case len(r.log) < len(leader.log):
		r.log = leader.log[:len(r.log)+1]
	}
}

func (w *ranking) storeEpoch(r *rankedReplica) {
	leader := w.leaderOf(r)
	if leader != nil && strings.HasPrefix(leader.log, r.log) &&
		(len(r.log) >= int(leader.epochStart) || w.flaw == storesBeforeEpochStart) {
		r.caughtUp = r.epoch
	}
}

// isCounted reports whether the current leader counts the replica's log.
func (w *ranking) isCounted(r *rankedReplica) bool {
	leader := w.leaderOf(r)
	return r.epoch == w.epoch && leader != nil && strings.HasPrefix(leader.log, r.log) &&
		len(r.log) >= int(leader.epochStart) && (r.caughtUp == w.epoch || w.flaw == countsBeforeEpochIsStored)
}

func (w *ranking) toggleMember(r *rankedReplica) {
	r.isMember = r.isElected || !r.isMember && w.isCounted(r) && len(r.log) >= len(w.committed)
}

func (w *ranking) commit(leader *rankedReplica) {
	end := len(leader.log)
	for i := range w.replicas {
		switch r := &w.replicas[i]; {
		case r.isMember && !w.isCounted(r):
			return
		case r.isMember:
			end = min(end, len(r.log))
		}
	}
	if leader.isElected && end > len(w.committed) {
		w.committed = leader.log[:end]
	}
}

// beats reports whether BestLog can prefer a replica to a member. The replica is given as the first
// of two members, so that it wins ties, as a member that was restored from a backup could.
func (w *ranking) beats(r, member *rankedReplica) bool {
	return controller.BestLog([]controller.Candidate{w.candidate(r), w.candidate(member)}) == 0
}

func (w *ranking) candidate(r *rankedReplica) controller.Candidate {
	s := metadata.LogSummary{End: record.Offset(len(r.log))}
	if w.flaw != ranksByLastRecord {
		s.CaughtUpEpoch = record.LeaderEpoch(r.caughtUp)
	}
	for offset, digit := range r.log {
		if epoch := record.LeaderEpoch(digit - '0'); epoch > s.LatestEpoch() {
			s.Epochs = append(s.Epochs, metadata.EpochStart{Epoch: epoch, Start: record.Offset(offset)})
		}
	}
	return controller.Candidate{LogSummary: s, IsMember: true}
}

func (w ranking) Moves(into []explore.Move) []explore.Move {
	for m := range explore.Move(3 * len(rankingSteps)) {
		into = append(into, m)
	}
	return into
}

// After checks every comparison that could follow if all brokers crashed after the move.
func (w ranking) After(m explore.Move) (ranking, error) {
	before := w
	if rankingSteps[m/3].take(&w, &w.replicas[m%3]); w == before {
		return w, nil
	}
	for i, r := range w.replicas {
		for k, member := range w.replicas {
			if member.isMember && !strings.HasPrefix(r.log, w.committed) && w.beats(&r, &member) {
				return w, fmt.Errorf("broker %d with %q beats member %d, and %q is committed", i, r.log, k, w.committed)
			}
		}
	}
	return w, nil
}

// Key does not depend on the order of the replicas.
func (w ranking) Key() uint64 {
	key := mixText(mix(0, w.records, w.epoch), w.committed)
	for _, r := range w.replicas {
		flags := toInt(r.leads) | toInt(r.isElected)<<1 | toInt(r.isMember)<<2
		key += mixText(mix(1, r.epoch, r.caughtUp, r.epochStart, int8(flags)), r.log)
	}
	return key
}

func (w ranking) Tell(m explore.Move) string {
	return fmt.Sprintf("[epoch %d] broker %d with %q %s", w.epoch, m%3, w.replicas[m%3].log, rankingSteps[m/3].name)
}

func walkRanking(left rankingBounds, flaw rankingFlaw) explore.Result {
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(1 << 30))
	replicas := [3]rankedReplica{{leads: true, isElected: true, isMember: true}, {isMember: true}, {isMember: true}}
	return explore.Walk(ranking{replicas: replicas, rankingBounds: left, flaw: flaw}, maxStates)
}

// A log that ranks at least as high as an intact member has every committed record.
func TestReplicationRanking(t *testing.T) {
	left := rankingBounds{records: 2, elections: 2}
	if os.Getenv("TEST_FULL") == "1" {
		left.elections = 3
	}
	if *large {
		left = rankingBounds{records: 3, elections: 3}
	}
	r := walkRanking(left, noFlaw)
	if t.Logf("%+v: %v", left, r); !r.Complete {
		t.Fail()
	}
}

func TestReplicationRankingNeedsItsConditions(t *testing.T) {
	for _, test := range []struct {
		name string
		flaw rankingFlaw
	}{
		{"rank-by-last-record", ranksByLastRecord},
		{"count-before-epoch-is-stored", countsBeforeEpochIsStored},
		{"store-before-epoch-start", storesBeforeEpochStart},
		{"truncation-forgets-epoch", truncationForgetsEpoch},
	} {
		t.Run(test.name, func(t *testing.T) {
			left := rankingBounds{records: 3, elections: 3}
			if test.flaw == ranksByLastRecord {
				left = rankingBounds{records: 2, elections: 2}
			} else if os.Getenv("TEST_FULL") != "1" {
				t.Skip("runs only with TEST_FULL=1")
			}
			r := walkRanking(left, test.flaw)
			t.Log(r)
			if r.Err == nil {
				t.Error("got no counterexample")
			}
		})
	}
}
