package api

import (
	"time"

	"barnabas/core/event"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/core/wire"
)

const (
	// directRoute stands for no relay.
	directRoute = -1
	// routeProbeTime is the timeout of a probe, and the pause between two rounds of them.
	routeProbeTime = 2 * time.Second
	// routeProbeVersion is the first ApiVersions version whose header can name a recipient.
	routeProbeVersion = 3
)

// peerRoute chooses how a peerQueue reaches its broker (rule T13). It uses a relay only while a direct
// probe fails and a relayed one succeeds, so a slow or dead broker changes nothing.
type peerRoute struct {
	batcher  *peerBatcher
	broker   int32
	address  string
	onChange func(isRelayed bool)

	relay     int32 // or directRoute
	lastTried int32 // the search for a relay continues after this broker
	isProbing bool
}

// connect returns a peer that takes the given route.
func (r *peerRoute) connect(relay int32) *wire.Peer {
	h := r.batcher.handlers
	peer := wire.NewPeer(h.env, r.address, r.batcher.clientID, h.options.FrameBytesMax, h.options.WireObserver)
	peer.ExpectNode(r.broker)
	if address, isKnown := h.options.AddressOf(relay); isKnown {
		peer.RelayThrough(address)
	}
	return peer
}

// onFailure starts the probes after a request has got no response.
func (r *peerRoute) onFailure() {
	if r.isProbing {
		return
	}
	r.isProbing = true
	r.batcher.handlers.env.Loop.Go("probe the route to a broker", func(t *task.Task) {
		for r.isProbing {
			relay, isFinal := r.findRoute(t)
			r.use(relay)
			t.Sleep(t.Loop().Now().Add(routeProbeTime))
			r.isProbing = !isFinal
		}
	})
}

// findRoute probes the current relay or else the next one, and then the direct route. In the other
// order, a broker that recovers between the two probes would look like a failed link. The result is
// final if the direct route works, or if no relay can help.
func (r *peerRoute) findRoute(t *task.Task) (relay int32, isFinal bool) {
	h, candidate := r.batcher.handlers, r.relay
	if candidate == directRoute {
		candidate = r.nextRelay()
	}
	if address, _ := h.options.AddressOf(r.broker); candidate == directRoute || address != r.address {
		return directRoute, true
	}
	relayWorks := r.probe(t, candidate)
	directWorks := r.probe(t, directRoute)
	if relayWorks && !directWorks {
		return candidate, false
	}
	broker := h.image().Brokers.At(r.broker)
	return directRoute, directWorks || broker == nil || broker.Fenced
}

// nextRelay returns each of the other unfenced brokers in turn, or directRoute if there is none.
func (r *peerRoute) nextRelay() int32 {
	h, next := r.batcher.handlers, int32(directRoute)
	for id, b := range h.image().Brokers.All {
		isCandidate := id != r.broker && id != h.options.Self && !b.Fenced
		if isCandidate && (next == directRoute || next <= r.lastTried && id > r.lastTried) {
			next = id
		}
	}
	r.lastTried = next
	return next
}

func (r *peerRoute) probe(t *task.Task, relay int32) bool {
	peer := r.connect(relay)
	request := &protocol.ApiVersionsRequest{ClientSoftwareName: "barnabas", ClientSoftwareVersion: "probe"}
	reply, err := peer.Send(request, routeProbeVersion, routeProbeTime).Wait(t)
	if err == nil {
		reply.Release()
	}
	peer.Close()
	return err == nil
}

func (r *peerRoute) use(relay int32) {
	if relay == r.relay {
		return
	}
	if relay != directRoute {
		event.NetworkPeerRelayed.Logf(r.batcher.handlers.env.Log,
			"broker %d at %s is unreachable from here: sending transaction and share group requests through broker %d",
			r.broker, r.address, relay)
	}
	r.relay = relay
	r.onChange(relay != directRoute)
}
