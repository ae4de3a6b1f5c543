package raft

import (
	"fmt"
	"slices"

	"barnabas/core/protocol"
	"barnabas/fuzz/explore"
)

// message is a request in flight, and later its response.
type message struct {
	From, To      int32
	Request       Request
	Fetch         *Fetch
	HasResponse   bool
	Abandoned     bool // the sender no longer waits for the response
	Response      Response
	FetchResponse FetchResponse
	Records       []modelRecord
}

type hashedMessage struct {
	*message
	Print *explore.Fingerprint
}

func hashMessage(l message) hashedMessage { return hashedMessage{&l, explore.FingerprintOf(&l)} }

// abandonFetch makes a follower stop waiting for a fetch response.
func (w *model) abandonFetch(l hashedMessage) {
	if !l.HasResponse {
		request := *l.message
		request.Abandoned = true
		w.messages = append(w.messages, hashMessage(request))
	}
}

// send sends a message once the state that it reflects is durable.
func (w *model) send(k *modelVoter, l message) {
	if k.isDurable() || w.config.bug == voteSentBeforeSync {
		w.transmit(k, hashMessage(l))
	} else {
		k.Deferred = append(k.Deferred, hashMessage(l))
	}
}

func (w *model) transmit(k *modelVoter, l hashedMessage) {
	k.Announced = State{Epoch: k.Node.state.Epoch, VotedID: k.Node.state.VotedID}
	if !slices.ContainsFunc(w.messages, func(other hashedMessage) bool { return *other.Print == *l.Print }) {
		w.messages = append(w.messages, l)
	}
}

// deliver passes a request to its target, or a response to the sender.
func (w *model) deliver(l hashedMessage) error {
	if l.HasResponse {
		i := int(l.From - explore.A)
		k := w.mutableVoter(i)
		switch {
		case l.Fetch != nil:
			if err := w.handleFetchResponse(k, l); err != nil {
				return err
			}
		case l.Request.Vote != nil:
			k.Node.HandleVoteResponse(l.Request.Vote, l.To, l.Response)
		default:
			k.Node.HandleEpochResponse(l.Response)
		}
		return w.afterCall(i)
	}
	i := int(l.To - explore.A)
	k, answer := w.mutableVoter(i), *l.message
	answer.HasResponse = true
	switch r := l.Request; {
	case l.Fetch != nil:
		answer.FetchResponse = k.Node.HandleFetch(*l.Fetch)
		if a := answer.FetchResponse; a.Error == protocol.ErrNone && !a.Diverges {
			answer.Records = slices.Clone(k.Log[l.Fetch.Offset:min(len(k.Log), int(l.Fetch.Offset)+1)]) // one record per fetch
		}
		w.commitOlderEpochs(k)
	case r.Vote != nil:
		answer.Response = w.vote(k, *r.Vote)
		if r.Vote.PreVote && answer.Response.Granted {
			if err := w.checkPreVote(k, *r.Vote); err != nil {
				return err
			}
		}
	case r.Begin != nil:
		answer.Response, _ = k.Node.HandleBeginEpoch(*r.Begin)
	case r.End != nil:
		answer.Response, _ = k.Node.HandleEndEpoch(*r.End)
	}
	if err := w.afterCall(i); err != nil {
		return err
	}
	if !l.Abandoned {
		w.send(k, answer)
	}
	return nil
}

func (w *model) handleFetchResponse(k *modelVoter, l hashedMessage) error {
	switch accepted, offset := k.Node.HandleFetchResponse(*l.Fetch, l.FetchResponse); accepted {
	case Append:
		k.Log = append(k.Log, l.Records...)
		k.Node.UpdateCommitted(l.FetchResponse.Epoch, l.FetchResponse.HighWatermark)
	case Truncate:
		if truth := w.history.Committed; int(offset) < len(truth) && len(k.Log) > int(offset) && k.Log[offset] == truth[offset] {
			return fmt.Errorf("%s cuts %v at %d, and %v is committed", voterName(k.ID), k.Log, offset, truth)
		}
		k.Log = k.Log[:offset]
		k.durableEnd = min(k.durableEnd, int(offset))
	case InstallSnapshot, CommittedDiverged:
		return fmt.Errorf("voter %s has %v, and gets %+v", voterName(k.ID), k.Log, l.FetchResponse)
	case Ignore:
	}
	return nil
}

// isFetching reports whether the voter awaits the response to this Fetch.
func (w *model) isFetching(k *modelVoter, f Fetch) bool {
	waits := func(l hashedMessage) bool { return l.Fetch != nil && *l.Fetch == f && l.From == k.ID && !l.Abandoned }
	return slices.ContainsFunc(w.messages, waits) || slices.ContainsFunc(k.Deferred, waits)
}

// pruneMessages drops messages that can no longer have an effect, so that more states compare
// equal.
func (w *model) pruneMessages() {
	oldest := w.config.maxEpoch
	for _, k := range w.voters {
		oldest = min(oldest, k.Disk.state.Epoch, k.Node.state.Epoch)
	}
	w.messages = slices.DeleteFunc(w.messages, func(l hashedMessage) bool {
		if l.HasResponse {
			return !w.voters[l.From-explore.A].learnsFrom(l.message)
		}
		return !w.voters[l.To-explore.A].mayGrant(l.message)
	})
	now := sharedState{*w.history, *w.budget}
	clear(now.History.Leaders[:oldest])
	w.history, w.sharedFingerprint = &now.History, explore.FingerprintOf(&now)
}

// mayGrant reports whether the voter can still grant the request. If not, the response could only
// announce a later epoch, which other messages do too.
func (k *modelVoter) mayGrant(l *message) bool {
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

// learnsFrom reports whether a response can still change the state of the requesting voter.
func (k *modelVoter) learnsFrom(l *message) bool {
	n := &k.Node
	epoch, leader := l.Response.Epoch, l.Response.Leader
	if l.Fetch != nil {
		epoch, leader = l.FetchResponse.Epoch, l.FetchResponse.Leader
	}
	if epoch > n.state.Epoch || epoch == n.state.Epoch && leader != NoVoter && leader != k.ID && n.state.LeaderID == NoVoter {
		return true
	}
	switch v := l.Request.Vote; {
	case l.Fetch != nil:
		return l.Fetch.Epoch == n.state.Epoch
	case v == nil || !l.Response.Granted || v.Epoch < n.state.Epoch: // a rejection has the same effect as a timeout
		return false
	default:
		return v.PreVote || n.role == Candidate
	}
}
