package raft

import (
	"fmt"
	"slices"

	"barnabas/core/protocol"
	"barnabas/fuzz/explore"
)

// letter is a request, and then its answer.
type letter struct {
	From, To int32
	Request  Request
	Fetch    *Fetch
	Answered bool
	Unheard  bool // who asked does not wait for the answer any more
	Answer   Answer
	Fetched  FetchAnswer
	Records  []item
}

type sealed struct {
	*letter
	Print *explore.Print
}

func seal(l letter) sealed { return sealed{&l, explore.PrintOf(&l)} }

// giveUp has a follower wait for an answer no more.
func (w *small) giveUp(l sealed) {
	if !l.Answered {
		request := *l.letter
		request.Unheard = true
		w.letters = append(w.letters, seal(request))
	}
}

// send has a letter leave when the state that it tells of is durable.
func (w *small) send(k *keeper, l letter) {
	if k.isDurable() || w.rules.bug == voteToldEarly {
		w.leave(k, seal(l))
	} else {
		k.Held = append(k.Held, seal(l))
	}
}

func (w *small) leave(k *keeper, l sealed) {
	k.Told = State{Epoch: k.Node.state.Epoch, VotedID: k.Node.state.VotedID}
	if !slices.ContainsFunc(w.letters, func(other sealed) bool { return *other.Print == *l.Print }) {
		w.letters = append(w.letters, l)
	}
}

// arrive gives a request to whom it asks, or an answer to who asked.
func (w *small) arrive(l sealed) error {
	if l.Answered {
		i := int(l.From - explore.A)
		k := w.touch(i)
		switch {
		case l.Fetch != nil:
			if err := w.fetched(k, l); err != nil {
				return err
			}
		case l.Request.Vote != nil:
			k.Node.Voted(l.Request.Vote, l.To, l.Answer)
		default:
			k.Node.Told(l.Answer)
		}
		return w.settle(i)
	}
	i := int(l.To - explore.A)
	k, answer := w.touch(i), *l.letter
	answer.Answered = true
	switch r := l.Request; {
	case l.Fetch != nil:
		answer.Fetched = k.Node.Fetch(*l.Fetch)
		if a := answer.Fetched; a.Error == protocol.ErrNone && !a.Diverges {
			answer.Records = slices.Clone(k.Log[l.Fetch.Offset:min(len(k.Log), int(l.Fetch.Offset)+1)]) // the next one alone
		}
		w.countAll(k)
	case r.Vote != nil:
		answer.Answer = w.vote(k, *r.Vote)
		if r.Vote.PreVote && answer.Answer.Granted {
			if err := w.judgePreVote(k, *r.Vote); err != nil {
				return err
			}
		}
	case r.Begin != nil:
		answer.Answer, _ = k.Node.Begin(*r.Begin)
	case r.End != nil:
		answer.Answer, _ = k.Node.End(*r.End)
	}
	if err := w.settle(i); err != nil {
		return err
	}
	if !l.Unheard {
		w.send(k, answer)
	}
	return nil
}

func (w *small) fetched(k *keeper, l sealed) error {
	switch accepted, offset := k.Node.Fetched(*l.Fetch, l.Fetched); accepted {
	case Append:
		k.Log = append(k.Log, l.Records...)
		k.Node.Caught(l.Fetched.Epoch, l.Fetched.Committed)
	case Truncate:
		if truth := w.past.Truth; int(offset) < len(truth) && len(k.Log) > int(offset) && k.Log[offset] == truth[offset] {
			return fmt.Errorf("%s cuts %v at %d, and %v is committed", name(k.ID), k.Log, offset, truth)
		}
		k.Log = k.Log[:offset]
		k.stable = min(k.stable, int(offset))
	case TakeSnapshot, Contradict:
		return fmt.Errorf("voter %s has %v, and gets %+v", name(k.ID), k.Log, l.Fetched)
	case Ignore:
	}
	return nil
}

// isFetching says whether the voter waits for the answer to this Fetch.
func (w *small) isFetching(k *keeper, f Fetch) bool {
	waits := func(l sealed) bool { return l.Fetch != nil && *l.Fetch == f && l.From == k.ID && !l.Unheard }
	return slices.ContainsFunc(w.letters, waits) || slices.ContainsFunc(k.Held, waits)
}

// forget drops what makes no difference any more, so that more states are equal.
func (w *small) forget() {
	oldest := w.rules.epochs
	for _, k := range w.voters {
		oldest = min(oldest, k.Disk.state.Epoch, k.Node.state.Epoch)
	}
	w.letters = slices.DeleteFunc(w.letters, func(l sealed) bool {
		if l.Answered {
			return !w.voters[l.From-explore.A].learnsFrom(l.letter)
		}
		return !w.voters[l.To-explore.A].mayGrant(l.letter)
	})
	now := known{*w.past, *w.left}
	clear(now.Past.Leaders[:oldest])
	w.past, w.rest = &now.Past, explore.PrintOf(&now)
}

// mayGrant says whether a request may still get what it asks for from the voter that it goes to. If not, its answer can at most say
// that there is a later epoch, and others say that too.
func (k *keeper) mayGrant(l *letter) bool {
	n := &k.Node
	switch v := l.Request.Vote; {
	case l.Fetch != nil:
		return n.role == Leader && n.state.Epoch == l.Fetch.Epoch
	case v == nil:
		return true
	default:
		return v.Epoch > n.state.Epoch || v.Epoch == n.state.Epoch && (v.PreVote || n.state.VotedID == NoVoter)
	}
}

// learnsFrom says whether an answer may still change something at the voter that asked.
func (k *keeper) learnsFrom(l *letter) bool {
	n := &k.Node
	epoch, leader := l.Answer.Epoch, l.Answer.Leader
	if l.Fetch != nil {
		epoch, leader = l.Fetched.Epoch, l.Fetched.Leader
	}
	if epoch > n.state.Epoch || epoch == n.state.Epoch && leader != NoVoter && leader != k.ID && n.state.LeaderID == NoVoter {
		return true
	}
	switch v := l.Request.Vote; {
	case l.Fetch != nil:
		return l.Fetch.Epoch == n.state.Epoch
	case v == nil || !l.Answer.Granted || v.Epoch < n.state.Epoch: // a refusal does what impatience does
		return false
	default:
		return v.PreVote || n.role == Candidate
	}
}
