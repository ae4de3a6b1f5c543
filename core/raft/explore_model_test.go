package raft

import (
	"fmt"
	"slices"

	"barnabas/core/record"
	"barnabas/fuzz/explore"
)

// small is a world of three voters, in which everything that may happen does, in every order. Time is no part of it: whoever waits
// for something may lose patience at any moment. A message that is lost is one that never comes.
type small struct {
	rules   *rules
	voters  [3]*keeper
	prints  [3]*explore.Print
	letters []sealed
	past    *past
	left    *left
	rest    *explore.Print // of past and left
}

// rules are what all states of a world have in common.
type rules struct {
	epochs int32 // nobody stands for a later one
	// preVotes has voters ask whether they would be elected before they stand. Without them more elections happen, and what must
	// not happen does not depend on them.
	preVotes bool
	// late has answers arrive at any time. Otherwise they arrive when they are given, and only requests are under way for long.
	late bool
	// slowDisks have a sync take any time, and what is not synced is lost with a crash. Otherwise a voter has always synced.
	slowDisks bool
	// unremembered has nobody compare what a voter told with what it remembers: other judges may notice.
	unremembered bool
	bug          bug
}

// bug is one that other implementations of Raft had.
type bug uint8

const (
	none bug = iota
	voteToldEarly
	olderEpochCounted
	preVoteUnchecked
	votersChangedTwice
)

// left is what may still happen.
type left struct {
	Impatience int // of voters that wait, or of leaders that hear nothing
	Records    int // that leaders are given
	Crashes    int // a voter that crashes starts again at once; if it shall be away, nothing comes to it
	Disks      int // that are lost with a crash
	Changes    int // of who votes, by one voter each
	Unheard    int // answers of leaders to a Fetch that the follower does not wait for
}

// past is what the judges know.
type past struct {
	Leaders [8]int32 // by epoch
	Truth   []item   // everything that was ever committed
	Since   []int32  // the epoch in which each of them was
}

type known struct {
	Past past
	Left left
}

// newSmall returns a world whose voters begin with these disks.
func newSmall(r *rules, l left, disks [3]platter) *small {
	w := &small{rules: r, past: &past{}, left: &l}
	for i, d := range disks {
		w.voters[i] = &keeper{ID: int32(explore.A + i), Disk: d}
		w.start(w.voters[i])
	}
	for i := range w.voters {
		if err := w.settle(i); err != nil {
			panic(err)
		}
	}
	w.forget()
	return w
}

// What may happen. The rest of a move's number says to which voter or letter.
const (
	arrives explore.Move = iota << 8
	unheard
	impatient
	syncs
	proposes
	begins
	changes
	crashes
	crashesAfter
	losesDisk
	kinds explore.Move = 0xff00
)

func (w *small) Moves(moves []explore.Move) []explore.Move {
	for i, l := range w.letters {
		moves = append(moves, arrives+explore.Move(i))
		if l.Fetch != nil && !l.Unheard && w.left.Unheard > 0 {
			moves = append(moves, unheard+explore.Move(i))
		}
	}
	for i, k := range w.voters {
		v := explore.Move(i)
		n := &k.Node
		if n.role == Prospective || w.left.Impatience > 0 && (n.role == Leader || n.state.Epoch < w.rules.epochs) {
			moves = append(moves, impatient+v)
		}
		if n.role == Leader && w.left.Records > 0 {
			moves = append(moves, proposes+v)
		}
		if w.left.Changes > 0 && w.mayChange(k) {
			for j := range explore.Move(3) {
				if voters := n.Voters(); len(voters) > 1 || voters[0].ID != int32(explore.A+j) {
					moves = append(moves, changes+v<<4+j)
				}
			}
		}
		for epoch := n.state.Epoch; epoch <= w.rules.epochs; epoch++ {
			if leader := w.past.Leaders[epoch]; leader != 0 && leader != k.ID && (epoch > n.state.Epoch || n.state.LeaderID == NoVoter) {
				moves = append(moves, begins+v<<4+explore.Move(epoch))
			}
		}
		if w.left.Crashes == 0 {
			continue
		}
		moves = append(moves, crashes+v)
		if k.isDirty() {
			moves = append(moves, syncs+v, crashesAfter+v)
		}
		if w.left.Disks > 0 {
			moves = append(moves, losesDisk+v)
		}
	}
	return moves
}

// After returns the world in which a move has happened.
func (w *small) After(m explore.Move) (*small, error) {
	after := *w
	w = &after
	w.letters = slices.Clone(w.letters)
	err := w.do(m)
	for err == nil && !w.rules.late {
		i := slices.IndexFunc(w.letters, func(l sealed) bool { return l.Answered })
		if i < 0 {
			break
		}
		err = w.do(arrives + explore.Move(i))
	}
	w.forget()
	return w, err
}

func (w *small) do(m explore.Move) error {
	kind, i := m&kinds, int(m&^kinds)
	switch kind {
	case arrives, unheard:
		l := w.letters[i]
		w.letters = slices.Delete(w.letters, i, i+1)
		if kind == unheard {
			w.spend().Unheard--
			w.giveUp(l)
			return nil
		}
		return w.arrive(l)
	case begins:
		epoch := int32(i & 15)
		if _, err := w.touch(i >> 4).Node.Begin(BeginEpoch{Epoch: epoch, Leader: w.past.Leaders[epoch]}); err != nil {
			return err
		}
		return w.settle(i >> 4)
	}
	if kind == changes {
		w.changeVoters(w.touch(i>>4), i&15)
		return w.settle(i >> 4)
	}
	k := w.touch(i)
	switch kind {
	case impatient:
		w.spend().Impatience--
		for n := range k.Node.replicas {
			k.Node.replicas[n].silent = 100
		}
		k.Node.Tick()
		if k.Node.role == Prospective && !w.rules.preVotes {
			k.Node.TakeRequests()
			k.Node.stand()
		}
	case syncs:
		w.sync(k)
	case proposes:
		w.spend().Records--
		k.Log = append(k.Log, item{epoch: record.LeaderEpoch(k.Node.state.Epoch), value: w.left.Records + 1})
	case crashes, crashesAfter, losesDisk:
		w.spend().Crashes--
		if err := w.crash(k, kind); err != nil {
			return err
		}
	}
	return w.settle(i)
}

// touch returns a voter that this world may change.
func (w *small) touch(i int) *keeper {
	k := explore.Copy(w.voters[i])
	k.Node.log = k
	w.voters[i] = k
	return k
}

func (w *small) spend() *left {
	l := *w.left
	w.left = &l
	return &l
}

// Key tells worlds apart.
func (w *small) Key() uint64 {
	parts := make([]*explore.Print, 0, 24)
	parts = append(parts, w.prints[:]...)
	for _, l := range w.letters {
		parts = append(parts, l.Print)
	}
	return explore.Key(append(parts, w.rest)...)
}

// Tell describes a move.
func (w *small) Tell(m explore.Move) string {
	i := int(m &^ kinds)
	if m&kinds == arrives || m&kinds == unheard {
		l := w.letters[i]
		text := fmt.Sprintf("%s asks %s", name(l.From), name(l.To))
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
		if l.Answered {
			text += fmt.Sprintf(" and hears %+v", l.Answer)
		}
		if l.Answered && l.Fetch != nil {
			text += fmt.Sprintf(" %+v %v", l.Fetched, l.Records)
		}
		if m&kinds == unheard {
			text += " and does not wait for the answer"
		}
		return text
	}
	what := map[explore.Move]string{
		impatient: "loses patience", syncs: "syncs", proposes: "appends a record",
		crashes: "crashes, and loses what it has not synced", crashesAfter: "crashes just after a sync", losesDisk: "loses its disk",
	}[m&kinds]
	if m&kinds == begins {
		i, what = i>>4, fmt.Sprintf("hears that %s leads in epoch %d", name(w.past.Leaders[i&15]), i&15)
	}
	if m&kinds == changes {
		i, what = i>>4, "adds or removes the voter "+name(int32(explore.A+i&15))
	}
	k := w.voters[i]
	return fmt.Sprintf("%s (%v in epoch %d, with %v) %s", name(k.ID), k.Node.Role(), k.Node.state.Epoch, k.Log, what)
}
