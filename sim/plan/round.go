package plan

import (
	"barnabas/sim/internal/faults/outage"
	"barnabas/sim/simdisk"
)

// Round is a liveness round: a fault that does not end until the cluster has made progress.
//
//	round 1 broker 2 hung-disk and crash-loop
type Round struct {
	ID uint64 // keys its random choices, such as the transient faults with which it begins
	// Broker is the faulty node, or 0 for the active controller. If the cluster cannot do without that
	// node, the next one takes its place.
	Broker int32
	// Fault is one of paused, isolated, link-down, down, full-disk, hung-disk, slow-disk, crash-loop,
	// cannot-send, cannot-receive, only-clients and one-way-link.
	Fault string
	// SecondFault, unless it is "", hits a second node, if the cluster can do without both.
	SecondFault string
	// Limits throttle the disks of the nodes that get slow-disk or, in a round without that fault, of all nodes.
	Limits simdisk.Limits
}

func (w *writer) round(r Round) {
	limits := diskLimitWords(r.Limits)
	words := []any{"round", r.ID, "broker", r.Broker, r.Fault, flagWord("and "+r.SecondFault, r.SecondFault != "")}
	w.line(append(append(words, flagWord("disks", limits != nil)), limits...)...)
}

func (l *lineScanner) round() Round {
	r := Round{ID: l.unsigned(1 << 32)}
	l.expect("broker")
	r.Broker, r.Fault = int32(l.unsigned(maxBrokers)), l.oneOf("permanent fault", outage.Kinds())
	if l.accept("and") {
		r.SecondFault = l.oneOf("permanent fault", outage.Kinds())
	}
	if l.accept("disks") {
		r.Limits = l.diskLimits()
	}
	return r
}
