package raft

import (
	"fmt"
	"slices"

	"barnabas/core/record"
	"barnabas/fuzz/explore"
)

// model is a three-voter cluster for exhaustive model checking: every possible event happens in
// every order. Time is not modeled, so any timeout can fire at any moment. A lost message is one
// that is never delivered.
type model struct {
	config            *modelConfig
	voters            [3]*modelVoter
	fingerprints      [3]*explore.Fingerprint
	messages          []hashedMessage
	history           *history
	budget            *eventBudget
	sharedFingerprint *explore.Fingerprint // covers the checkers' history and the event budget
}

// modelConfig holds the parameters that all states of a model share.
type modelConfig struct {
	maxEpoch int32 // no voter campaigns for a later epoch
	// preVotes enables the pre-vote phase. Without it there are more elections, and safety must not
	// depend on it.
	preVotes bool
	// delayedResponses lets responses arrive at any time. Otherwise they arrive immediately, and
	// only requests are delayed.
	delayedResponses bool
	// slowDisks lets a sync take any time, and a crash loses unsynced writes. Otherwise every write
	// is synced immediately.
	slowDisks bool
	// skipDurabilityCheck disables the check that announced state is durable, so that other checks
	// have to catch the bug.
	skipDurabilityCheck bool
	bug                 bug
}

// bug is a known bug of other Raft implementations.
type bug uint8

const (
	noBug bug = iota
	voteSentBeforeSync
	olderEpochCounted
	preVoteUnchecked
	votersChangedTwice
)

// eventBudget bounds how many more events of each kind can happen.
type eventBudget struct {
	Timeouts         int // election, fetch and check-quorum timeouts
	Records          int // proposed to leaders
	Crashes          int // a crashed voter restarts immediately; downtime is modeled by delivering nothing to it
	Disks            int // lost in a crash
	Changes          int // additions or removals of one voter
	AbandonedFetches int // fetch responses that the follower stops waiting for
}

// history is the state of the checkers.
type history struct {
	Leaders      [8]int32      // by epoch
	Committed    []modelRecord // everything that was ever committed
	CommitEpochs []int32       // the epoch in which each record was committed
}

type sharedState struct {
	History history
	Budget  eventBudget
}

// newModel returns the initial state for the given disks.
func newModel(r *modelConfig, l eventBudget, disks [3]modelDisk) *model {
	w := &model{config: r, history: &history{}, budget: &l}
	for i, d := range disks {
		w.voters[i] = &modelVoter{ID: int32(explore.A + i), Disk: d}
		w.start(w.voters[i])
	}
	for i := range w.voters {
		if err := w.afterCall(i); err != nil {
			panic(err)
		}
	}
	w.pruneMessages()
	return w
}

// The kinds of moves. The low byte of a move selects the voter or message.
const (
	moveDeliver explore.Move = iota << 8
	moveAbandonFetch
	moveTimeout
	moveSync
	movePropose
	moveBeginEpoch
	moveChangeVoters
	moveCrash
	moveCrashAfterSync
	moveLoseDisk
	moveKindMask explore.Move = 0xff00
)

func (w *model) Moves(moves []explore.Move) []explore.Move {
	for i, l := range w.messages {
		moves = append(moves, moveDeliver+explore.Move(i))
		if l.Fetch != nil && !l.Abandoned && w.budget.AbandonedFetches > 0 {
			moves = append(moves, moveAbandonFetch+explore.Move(i))
		}
	}
	for i, k := range w.voters {
		v := explore.Move(i)
		n := &k.Node
		if n.role == Prospective || w.budget.Timeouts > 0 && (n.role == Leader || n.state.Epoch < w.config.maxEpoch) {
			moves = append(moves, moveTimeout+v)
		}
		if n.role == Leader && w.budget.Records > 0 {
			moves = append(moves, movePropose+v)
		}
		if w.budget.Changes > 0 && w.mayChange(k) {
			for j := range explore.Move(3) {
				if voters := n.Voters(); len(voters) > 1 || voters[0].ID != int32(explore.A+j) {
					moves = append(moves, moveChangeVoters+v<<4+j)
				}
			}
		}
		for epoch := n.state.Epoch; epoch <= w.config.maxEpoch; epoch++ {
			if leader := w.history.Leaders[epoch]; leader != 0 && leader != k.ID && (epoch > n.state.Epoch || n.state.LeaderID == NoVoter) {
				moves = append(moves, moveBeginEpoch+v<<4+explore.Move(epoch))
			}
		}
		if w.budget.Crashes == 0 {
			continue
		}
		moves = append(moves, moveCrash+v)
		if k.isDirty() {
			moves = append(moves, moveSync+v, moveCrashAfterSync+v)
		}
		if w.budget.Disks > 0 {
			moves = append(moves, moveLoseDisk+v)
		}
	}
	return moves
}

// After returns the state that results from a move.
func (w *model) After(m explore.Move) (*model, error) {
	after := *w
	w = &after
	w.messages = slices.Clone(w.messages)
	err := w.apply(m)
	for err == nil && !w.config.delayedResponses {
		i := slices.IndexFunc(w.messages, func(l hashedMessage) bool { return l.HasResponse })
		if i < 0 {
			break
		}
		err = w.apply(moveDeliver + explore.Move(i))
	}
	w.pruneMessages()
	return w, err
}

func (w *model) apply(m explore.Move) error {
	kind, i := m&moveKindMask, int(m&^moveKindMask)
	switch kind {
	case moveDeliver, moveAbandonFetch:
		l := w.messages[i]
		w.messages = slices.Delete(w.messages, i, i+1)
		if kind == moveAbandonFetch {
			w.mutableBudget().AbandonedFetches--
			w.abandonFetch(l)
			return nil
		}
		return w.deliver(l)
	case moveBeginEpoch:
		epoch := int32(i & 15)
		if _, err := w.mutableVoter(i >> 4).Node.HandleBeginEpoch(BeginEpoch{Epoch: epoch, Leader: w.history.Leaders[epoch]}); err != nil {
			return err
		}
		return w.afterCall(i >> 4)
	}
	if kind == moveChangeVoters {
		w.changeVoters(w.mutableVoter(i>>4), i&15)
		return w.afterCall(i >> 4)
	}
	k := w.mutableVoter(i)
	switch kind {
	case moveTimeout:
		w.mutableBudget().Timeouts--
		for n := range k.Node.replicas {
			k.Node.replicas[n].ticksSinceFetch = 100
		}
		k.Node.Tick()
		if k.Node.role == Prospective && !w.config.preVotes {
			k.Node.TakeRequests()
			k.Node.startElection()
		}
	case moveSync:
		w.sync(k)
	case movePropose:
		w.mutableBudget().Records--
		k.Log = append(k.Log, modelRecord{epoch: record.LeaderEpoch(k.Node.state.Epoch), value: w.budget.Records + 1})
	case moveCrash, moveCrashAfterSync, moveLoseDisk:
		w.mutableBudget().Crashes--
		if err := w.crash(k, kind); err != nil {
			return err
		}
	}
	return w.afterCall(i)
}

// mutableVoter returns a copy of a voter that this state may modify.
func (w *model) mutableVoter(i int) *modelVoter {
	k := explore.Copy(w.voters[i])
	k.Node.log = k
	w.voters[i] = k
	return k
}

func (w *model) mutableBudget() *eventBudget {
	l := *w.budget
	w.budget = &l
	return &l
}

// Key returns a hash that identifies the state.
func (w *model) Key() uint64 {
	parts := make([]*explore.Fingerprint, 0, 24)
	parts = append(parts, w.fingerprints[:]...)
	for _, l := range w.messages {
		parts = append(parts, l.Print)
	}
	return explore.Key(append(parts, w.sharedFingerprint)...)
}

// Tell describes a move.
func (w *model) Tell(m explore.Move) string {
	i := int(m &^ moveKindMask)
	if m&moveKindMask == moveDeliver || m&moveKindMask == moveAbandonFetch {
		l := w.messages[i]
		text := fmt.Sprintf("%s asks %s", voterName(l.From), voterName(l.To))
		switch r := l.Request; {
		case l.Fetch != nil:
			text += fmt.Sprintf(" for records: %+v", *l.Fetch)
		case r.Vote != nil:
			text += fmt.Sprintf(" to vote: %+v", *r.Vote)
		case r.Begin != nil:
			text += fmt.Sprintf(" to follow: %+v", *r.Begin)
		case r.End != nil:
			text += fmt.Sprintf(" to stand: %+v", *r.End)
		}
		if l.HasResponse {
			text += fmt.Sprintf(" and hears %+v", l.Response)
		}
		if l.HasResponse && l.Fetch != nil {
			text += fmt.Sprintf(" %+v %v", l.FetchResponse, l.Records)
		}
		if m&moveKindMask == moveAbandonFetch {
			text += " and does not wait for the answer"
		}
		return text
	}
	what := map[explore.Move]string{
		moveTimeout: "loses patience", moveSync: "syncs", movePropose: "appends a record",
		moveCrash: "crashes, and loses what it has not synced", moveCrashAfterSync: "crashes just after a sync", moveLoseDisk: "loses its disk",
	}[m&moveKindMask]
	if m&moveKindMask == moveBeginEpoch {
		i, what = i>>4, fmt.Sprintf("hears that %s leads in epoch %d", voterName(w.history.Leaders[i&15]), i&15)
	}
	if m&moveKindMask == moveChangeVoters {
		i, what = i>>4, "adds or removes the voter "+voterName(int32(explore.A+i&15))
	}
	k := w.voters[i]
	return fmt.Sprintf("%s (%v in epoch %d, with %v) %s", voterName(k.ID), k.Node.Role(), k.Node.state.Epoch, k.Log, what)
}
