package raft

import (
	"fmt"
	"slices"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/fuzz/explore"
)

// modelRecord is a record of the log.
type modelRecord struct {
	epoch  record.LeaderEpoch
	value  int
	voters [3]Voter // set in a voters record
}

// String returns the record's epoch and contents.
func (r modelRecord) String() string {
	text := fmt.Sprintf("epoch %d", r.epoch)
	if r.value != 0 {
		text += fmt.Sprintf(" value %d", r.value)
	}
	for _, v := range r.voters {
		if v.ID != 0 {
			text += fmt.Sprintf(" %s%d", voterName(v.ID), v.Directory[8])
		}
	}
	return text
}

// modelDisk is a voter's durable state.
type modelDisk struct {
	state State
	log   []modelRecord
}

// modelVoter is a voter and its disk. Its writes since the last sync form one journal commit, so a
// crash keeps all of them or none.
type modelVoter struct {
	ID              int32
	Node            Node
	Log             []modelRecord
	durableEnd      int
	Disk            modelDisk
	Deferred        []hashedMessage // sent once the state is durable
	Announced       State           // the last state that other voters have seen
	LostDisks       uint8
	LastLeaderEpoch int32 // the last epoch in which it was the leader
}

func (k *modelVoter) Start() record.Offset                 { return 0 }
func (k *modelVoter) EpochBeforeStart() record.LeaderEpoch { return -1 }
func (k *modelVoter) End() record.Offset                   { return record.Offset(len(k.Log)) }
func (k *modelVoter) DurableEnd() record.Offset            { return record.Offset(k.durableEnd) }

func (k *modelVoter) LastEpoch() record.LeaderEpoch {
	if len(k.Log) == 0 {
		return -1
	}
	return k.Log[len(k.Log)-1].epoch
}

func (k *modelVoter) EpochEnd(epoch record.LeaderEpoch) (record.LeaderEpoch, record.Offset) {
	for i, e := range slices.Backward(k.Log) {
		if e.epoch <= epoch {
			return e.epoch, record.Offset(i + 1)
		}
	}
	return epoch, 0
}

// directory returns the voter's directory ID, which changes with each lost disk.
func (k *modelVoter) directory() protocol.UUID { return protocol.UUID{0: byte(k.ID), 8: k.LostDisks} }

func (k *modelVoter) isDurable() bool { return k.Disk.state == k.Node.State() }

func (k *modelVoter) isDirty() bool {
	return !k.isDurable() || k.durableEnd < len(k.Log) || len(k.Disk.log) > len(k.Log)
}

func (w *model) start(k *modelVoter) {
	k.Log, k.durableEnd, k.Deferred, k.LastLeaderEpoch = slices.Clone(k.Disk.log), len(k.Disk.log), nil, 0
	voters, end := votersIn(k.Log)
	k.Node = *New(Options{
		ID: k.ID, Directory: k.directory(), Voters: voters, VotersEnd: end,
		Random: env.NewRandom(1, 1), FetchTicks: 4, ElectionTicks: 1,
	}, k.Disk.state, k)
}

// votersIn returns the voters of the newest voters record, and that record's end offset.
func votersIn(log []modelRecord) (voters []Voter, end record.Offset) {
	all := [3]Voter{{ID: explore.A}, {ID: explore.B}, {ID: explore.C}}
	for i, r := range log {
		if r.voters != ([3]Voter{}) {
			all, end = r.voters, record.Offset(i+1)
		}
	}
	for _, v := range all {
		if v.ID != 0 {
			voters = append(voters, v)
		}
	}
	return voters, end
}

// changeVoters makes a leader add or remove a voter.
func (w *model) changeVoters(k *modelVoter, i int) {
	w.mutableBudget().Changes--
	changed := modelRecord{epoch: record.LeaderEpoch(k.Node.state.Epoch)}
	for _, v := range k.Node.Voters() {
		changed.voters[v.ID-explore.A] = v
	}
	if v := &changed.voters[i]; v.ID == 0 {
		*v = Voter{w.voters[i].ID, w.voters[i].directory()}
	} else {
		*v = Voter{}
	}
	k.Log = append(k.Log, changed)
}

// mayChange reports whether a leader may change the voter set.
func (w *model) mayChange(k *modelVoter) bool {
	n := &k.Node
	return n.MayChangeVoters() || w.config.bug == votersChangedTwice && n.IsEstablished()
}

func (w *model) crash(k *modelVoter, kind explore.Move) error {
	if kind == moveCrashAfterSync {
		k.Disk = modelDisk{state: k.Node.State(), log: k.Log}
	}
	if kind == moveLoseDisk {
		w.budget.Disks--
		k.Disk, k.Announced = modelDisk{state: Initial()}, State{}
		k.LostDisks++
	}
	letters := w.messages
	w.messages = nil
	for _, l := range letters {
		if l.From == k.ID && !l.Abandoned {
			w.abandonFetch(l)
		} else {
			w.messages = append(w.messages, l)
		}
	}
	if told, now := k.Announced, k.Disk.state; !w.config.skipDurabilityCheck && (told.Epoch > now.Epoch || told.Epoch == now.Epoch && told.VotedID > 0 && told.VotedID != now.VotedID) {
		return fmt.Errorf("voter %s comes back in epoch %d with its vote for %s, and others know of epoch %d and of its vote for %s",
			voterName(k.ID), now.Epoch, voterName(now.VotedID), told.Epoch, voterName(told.VotedID))
	}
	w.start(k)
	return nil
}

func (w *model) sync(k *modelVoter) {
	s := k.Node.State()
	k.Disk, k.durableEnd = modelDisk{state: s, log: k.Log}, len(k.Log)
	held := k.Deferred
	k.Deferred = nil
	for _, l := range held {
		w.transmit(k, l)
	}
	k.Node.OnPersisted(s)
	k.Node.OnDurable()
}

// afterCall persists the node's state, sends its requests, checks the invariants and normalizes the
// voter.
func (w *model) afterCall(i int) error {
	k := w.voters[i]
	n := &k.Node
	for {
		if voters, end := votersIn(k.Log); end != n.votersEnd || !slices.Equal(voters, n.voters) {
			n.SetVoters(voters, end)
		}
		if n.role == Leader && k.LastLeaderEpoch != n.state.Epoch {
			k.LastLeaderEpoch = n.state.Epoch
			if err := w.checkLeader(k); err != nil {
				return err
			}
			k.Log = append(k.Log, modelRecord{epoch: record.LeaderEpoch(n.state.Epoch)})
		}
		for _, r := range n.TakeRequests() {
			if r.Begin == nil { // a BeginEpoch can arrive at any time; see Moves
				w.send(k, message{From: k.ID, To: r.To, Request: r})
			}
		}
		if leader, f, ok := n.NextFetch(); ok && !w.isFetching(k, f) {
			w.send(k, message{From: k.ID, To: leader, Fetch: &f})
		}
		if w.config.slowDisks && w.budget.Crashes > 0 || !k.isDirty() {
			break
		}
		w.sync(k)
	}
	if err := w.checkVoter(k); err != nil {
		return err
	}
	k.normalize(w.config, w.budget)
	w.fingerprints[i] = explore.FingerprintOf(k)
	return nil
}

// normalize clears state that can no longer have an effect, so that more states compare equal.
func (k *modelVoter) normalize(r *modelConfig, l *eventBudget) {
	n := &k.Node
	n.ticks, n.timeoutTicks, n.timeoutCount, n.lastDurableEnd, n.stalledTicks, n.grantingVoters = 0, 0, 0, 0, 0, nil
	for i := range n.replicas {
		n.replicas[i].ticksSinceFetch = 0
	}
	n.hasFetchedFromLeader = n.hasFetchedFromLeader && r.preVotes // only pre-votes read it
	if n.role != Leader {
		// the committed offset has been checked and will be learned again
		k.LastLeaderEpoch, n.epochStart, n.committed = 0, 0, 0
	}
	if l.Crashes == 0 || !r.slowDisks {
		k.Announced = State{}
	}
}
