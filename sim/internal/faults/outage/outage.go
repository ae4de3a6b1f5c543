// Package outage describes faults that never heal, and which nodes a cluster must then do without.
// Package nemesis injects them.
package outage

import (
	"fmt"
	"slices"
	"strings"
)

// The kinds of fault, as in plans.
const (
	Paused        = "paused"
	Isolated      = "isolated"  // from all nodes and clients
	LinkDown      = "link-down" // to one other node
	Down          = "down"      // killed and not restarted
	FullDisk      = "full-disk"
	HungDisk      = "hung-disk"
	SlowDisk      = "slow-disk"
	CrashLoop     = "crash-loop"
	CannotSend    = "cannot-send"    // to any other node
	CannotReceive = "cannot-receive" // from any other node
	OnlyClients   = "only-clients"   // isolated from all other nodes
	OneWayLink    = "one-way-link"   // cannot send to one other node
)

// Kinds returns all kinds of fault.
func Kinds() []string {
	return []string{
		Paused, Isolated, LinkDown, Down, FullDisk,
		HungDisk, SlowDisk, CrashLoop, CannotSend, CannotReceive, OnlyClients, OneWayLink,
	}
}

// Fault is a permanent fault of a node, or of its link to Peer.
type Fault struct {
	Kind       string
	Node, Peer int32
}

// IsOfLink reports whether the kind of fault needs a Peer.
func (f Fault) IsOfLink() bool { return f.Kind == LinkDown || f.Kind == OneWayLink }

// Outage is the permanent faults that are in effect together.
type Outage []Fault

func (o Outage) String() string {
	if len(o) == 0 {
		return "no fault"
	}
	var parts []string
	for _, f := range o {
		if f.IsOfLink() {
			parts = append(parts, fmt.Sprintf("%s from broker %d to %d", f.Kind, f.Node, f.Peer))
		} else {
			parts = append(parts, fmt.Sprintf("broker %d %s", f.Node, f.Kind))
		}
	}
	return strings.Join(parts, " and ")
}

// Affects reports whether the node or one of its links is faulty.
func (o Outage) Affects(id int32) bool {
	return slices.ContainsFunc(o, func(f Fault) bool { return id == f.Node || id == f.Peer })
}

// Silences reports whether the controller cannot hear from the node, which must therefore leave all
// ISRs. A node with any other fault may keep partitions that are idle.
func (o Outage) Silences(id int32) bool {
	kinds := []string{Paused, Isolated, Down, CannotSend, OnlyClients}
	return slices.ContainsFunc(o, func(f Fault) bool { return id == f.Node && slices.Contains(kinds, f.Kind) })
}

// Separates reports whether the link between two nodes is faulty.
func (o Outage) Separates(a, b int32) bool {
	return slices.ContainsFunc(o, func(f Fault) bool { return f.Node == a && f.Peer == b || f.Node == b && f.Peer == a })
}

// Spares reports whether a service survives the outage. survives says whether it can do without some
// nodes. The cluster may give up either end of a faulty link, so the service must survive each choice.
func (o Outage) Spares(survives func(isAbsent func(id int32) bool) bool) bool {
	for choice := range 1 << len(o) {
		absent := make([]int32, len(o))
		for i, f := range o {
			absent[i] = f.Node
			if f.IsOfLink() && choice>>i&1 == 1 {
				absent[i] = f.Peer
			}
		}
		if !survives(func(id int32) bool { return slices.Contains(absent, id) }) {
			return false
		}
	}
	return true
}
