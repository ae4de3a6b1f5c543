package api

import (
	"errors"
	"fmt"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/share"
)

// errNoStateResponse is the result of a share state call whose outcome is unknown.
var errNoStateResponse = fmt.Errorf("%w: %w", protocol.ErrCoordinatorNotAvailable, env.ErrNoResponse)

// remoteState identifies a share partition's state on another broker.
type remoteState struct {
	broker int32
	key    share.Key
}

// sendRemote sends one call to the coordinator on another broker. The calls for a share partition are
// sent one after the other, because no epoch keeps a deletion from undoing a later initialization.
func (s *shareCoordinator) sendRemote(broker int32, form stateAPI, c *stateCall, reply func(stateReply)) {
	at := remoteState{broker, c.key}
	call := &peerCall{
		class: callClass{stateCodec{form}, c.key.Group}, awaits: s.handlers.coordinatorPartition(shareStateTopic, c.key.String()),
		elements: 2 + len(c.Batches), work: c, // two are the topic and the partition
	}
	if _, isRead := form.(readStateAPI); isRead { // its result alone may take much of a frame
		call.elements = s.batcher.elements
	}
	call.done = func(result any) {
		waiting := s.remoteCalls[at]
		delete(s.remoteCalls, at)
		if result == nil {
			for _, w := range waiting {
				w.reply(stateReply{err: errNoStateResponse})
			}
			return
		}
		if len(waiting) > 1 {
			s.remoteCalls[at] = waiting[1:]
			s.batcher.send(broker, waiting[1].call)
		}
		reply(result.(stateReply))
	}
	s.remoteCalls[at] = append(s.remoteCalls[at], remoteStateCall{call, reply})
	if len(s.remoteCalls[at]) == 1 {
		s.batcher.send(broker, call)
	}
}

type remoteStateCall struct {
	call  *peerCall
	reply func(stateReply)
}

// stateCodec is the batchCodec for the stateCalls of one group. Each call is a topic entry of its own.
type stateCodec struct{ stateAPI }

func (s stateCodec) encode(calls []*peerCall) (protocol.Message, int16) {
	all, version := s.newRequest(calls[0].work.(*stateCall))
	for _, c := range calls[1:] {
		next, _ := s.newRequest(c.work.(*stateCall))
		s.mergeRequest(all, next)
	}
	return all, version
}

func (s stateCodec) decode(calls []*peerCall, response protocol.Message) []callResult {
	results := make([]callResult, len(calls))
	for i := range results {
		reply := s.parseResponse(response, i)
		results[i] = callResult{reply, errors.Is(reply.err, errUnfinished)}
	}
	return results
}
