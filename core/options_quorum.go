package core

import (
	"cmp"
	"slices"

	"barnabas/core/mutant"
	"barnabas/core/quorum"
)

func (b *Broker) quorumOptions() quorum.Options {
	s := b.options.Settings
	o := quorum.Options{
		WireObserver: b.options.WireObserver,
		Self:         b.self, Image: &b.image, FrameBytesMax: s.Int("socket.request.max.bytes"),
		FetchTimeout:    s.Duration("controller.quorum.fetch.timeout.ms"),
		ElectionTimeout: s.Duration("controller.quorum.election.timeout.ms"),
		Bootstrap:       s.List("controller.quorum.bootstrap.servers"), IsObserver: !s.IsVoter(), Formatted: len(b.bootstrapRecords) > 0,
		SnapshotBytes: s.Long("metadata.log.max.record.bytes.between.snapshots"), SnapshotInterval: s.Duration("metadata.log.max.snapshot.interval.ms"),
		SegmentBytes: s.Int("metadata.log.segment.bytes"), SegmentAge: s.Duration("metadata.log.segment.ms"),
	}
	if b.isStandalone || !slices.ContainsFunc(o.Bootstrap, func(address string) bool { return !s.IsOwnController(address) }) {
		o.Bootstrap = nil // the bootstrap addresses name only this node
	}
	o.Listener = "CONTROLLER"
	if names := s.List("controller.listener.names"); len(names) > 0 {
		o.Listener = names[0]
	}
	o.OnLeaderRefused, o.OnRepair = b.sessions.suspect, b.onMetadataRepair
	o.OnLeader = func(leader int32) {
		if mutant.On(mutant.ReplacedWaitedFor) {
			b.heartbeatNow.Raise()
			return
		}
		b.env.Loop.Later(func() { b.CloseStaleControllerPeers(leader) })
		b.heartbeatNow.Raise() // a new controller suspects every broker until it gets a heartbeat
	}
	for _, v := range s.Voters() {
		o.Voters = append(o.Voters, quorum.Voter{ID: v.ID, Address: v.Address})
		if v.ID == b.self {
			o.Address = v.Address
		}
	}
	if o.Address == "" && len(b.controllerListeners) > 0 {
		o.Address = controllerAddress(b.controllerListeners[0].Address(), s.ControllerListeners()[0].Advertised)
	}
	return o
}

// controllerAddress returns the address at which other nodes reach a controller listener, or "" if it
// listens on all interfaces and is not advertised.
func controllerAddress(bound, advertised string) string {
	boundHost, boundPort := splitAddress(bound)
	switch host, port := splitAddress(advertised); {
	case advertised != "":
		return joinAddress(host, cmp.Or(port, boundPort))
	case boundHost == "" || boundHost == "0.0.0.0" || boundHost == "::":
		return ""
	}
	return bound
}
