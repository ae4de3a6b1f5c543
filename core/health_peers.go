package core

import (
	"errors"
	"slices"

	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// peerSurvey asks the other brokers whether this one is fenced, for as long as it has no session. That
// tells a lost quorum from a lost link to it (rule S36). It uses Metadata, which lists only unfenced
// brokers, so that every release can respond.
type peerSurvey []*surveyedPeer

type peerOpinion uint8

const (
	peerHasNoOpinion peerOpinion = iota // it has not been asked yet, or its process is down
	peerSaysUnfenced
	peerSaysFenced
	peerIsUnresponsive
)

type surveyedPeer struct {
	id         int32
	connection *wire.Peer
	isAsked    bool // a request is in flight
	opinion    peerOpinion
	isRival    bool // it could take over a partition whose clients this broker serves
}

// surveyVersion is the Metadata version of the survey.
const surveyVersion = 12

// advance begins, repeats or ends the survey.
func (s *peerSurvey) advance(h *brokerHealth) {
	b := h.broker
	if mutant.On(mutant.FencedLeaderKeepsClients) {
		return
	}
	if h.hasSession() {
		for _, p := range *s {
			p.connection.Close()
		}
		*s = nil
		return
	}
	if len(*s) == 0 {
		s.begin(b)
	}
	for _, p := range *s {
		if !p.isAsked {
			p.ask(h)
		}
	}
}

// begin lists the unfenced brokers. A fenced one may have older metadata than this broker.
func (s *peerSurvey) begin(b *Broker) {
	if !b.hasOtherLiveBrokers() {
		return
	}
	rivals := make(map[int32]bool)
	for p := range b.replicas.All {
		leader, _ := p.Leader()
		rivals[leader] = true // consumers may fetch from a follower
		if known := b.image.Partition(p.Log.TopicID, p.ID); known != nil && p.IsLeader() {
			for _, id := range slices.Concat(known.ISR, known.ELR) {
				rivals[id] = true
			}
		}
	}
	for id, other := range b.image.Brokers.All {
		address, isKnown := b.interBrokerAddress(id)
		if id == b.self || other.Fenced || !isKnown {
			continue
		}
		connection := wire.NewPeer(b.env, address, wire.ClientBroker, b.options.Settings.Int("socket.request.max.bytes"), b.options.WireObserver)
		connection.ExpectNode(id)
		*s = append(*s, &surveyedPeer{id: id, connection: connection, isRival: rivals[id]})
	}
}

func (p *surveyedPeer) ask(h *brokerHealth) {
	b := h.broker
	isSelf := func(listed protocol.MetadataResponseBroker) bool { return listed.NodeId == b.self }
	request := &protocol.MetadataRequest{Topics: []protocol.MetadataRequestTopic{}}
	p.isAsked = true
	p.connection.Send(request, surveyVersion, h.monitor.Timeout/4).Then(func(reply *wire.Reply, err error) {
		p.isAsked = false
		switch {
		case err == nil:
			p.opinion = peerSaysUnfenced
			// A rejected request lists no broker.
			if listed := reply.Message.(*protocol.MetadataResponse).Brokers; len(listed) > 0 && !slices.ContainsFunc(listed, isSelf) {
				p.opinion = peerSaysFenced
			}
			reply.Release()
		case errors.Is(err, env.ErrRefused):
			p.opinion = peerHasNoOpinion
		case errors.Is(err, wire.ErrPeerTimeout) || errors.Is(err, wire.ErrUnsent):
			p.opinion = peerIsUnresponsive
		default: // a peer that gives way closes its connections, so only the next attempt tells
		}
		if !b.isStopped() {
			h.update()
		}
	})
}

func (s peerSurvey) any(opinion peerOpinion) bool {
	return slices.ContainsFunc(s, func(p *surveyedPeer) bool { return p.opinion == opinion })
}

// rivals returns the brokers that may have taken over, because they neither respond nor fetch.
func (s peerSurvey) rivals(h *brokerHealth) (ids []int32) {
	for _, p := range s {
		if p.isRival && p.opinion == peerIsUnresponsive && !h.broker.replicas.HasFetchedWithin(p.id, h.monitor.Timeout/2) {
			ids = append(ids, p.id)
		}
	}
	return ids
}
