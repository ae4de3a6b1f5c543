package precondition

import (
	"slices"
	"strconv"
	"strings"

	"barnabas/core/protocol"
	"barnabas/core/wire"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/checks/violation"
)

// This file checks that a node starts the requests of a connection in order (rule T4), and none that
// its sender is known to have abandoned (rule T11). check.PeerRequests checks the sender's side.

// fenceState holds the reports of connections that a process has received.
type fenceState struct {
	connections map[*wire.Connection]senderConnection
	senders     map[string]*connectionReport // the newest of each
}

// connectionReport names the connections that a sender had open at a time of its clock.
type connectionReport struct {
	clock uint64
	open  []uint64
}

// senderConnection is a connection as its sender numbers it.
type senderConnection struct {
	newest *connectionReport
	number uint64
}

// inProgress is what a connection has started and not completed.
type inProgress struct {
	produces int
	other    *wire.Request
}

// checkOrder checks that only Produce requests overlap.
func (p *Process) checkOrder(r *wire.Request) {
	c, isProduce := p.inProgress[r.Connection()], r.Header.RequestApiKey == protocol.KeyProduce
	if c.other != nil || c.produces > 0 && !isProduce {
		api, _ := protocol.APIByKey(r.Header.RequestApiKey)
		p.reportf(unjustifiedRequestStart,
			"starts a %s request before an earlier request of its connection has completed (rule T4)", api.Name)
	}
	if isProduce {
		c.produces++
	} else {
		c.other = r
	}
	p.inProgress[r.Connection()] = c
}

// recordCompletion may also be called for a request that was rejected before it started.
func (p *Process) recordCompletion(r *wire.Request) {
	if c := p.inProgress[r.Connection()]; c.produces > 1 {
		p.inProgress[r.Connection()] = inProgress{produces: c.produces - 1}
	} else {
		delete(p.inProgress, r.Connection())
	}
}

// checkConnectionReport checks that the connection of a starting request was not reported as closed.
func (p *Process) checkConnectionReport(r *wire.Request) {
	if r.Header.Connections != "" {
		p.fence.receive(r.Connection(), strings.Fields(r.Header.Connections))
	}
	c, isNode := p.fence.connections[r.Connection()]
	if isNode && !p.require(unjustifiedRequestStart, c.number > c.newest.clock || slices.Contains(c.newest.open, c.number)) {
		api, _ := protocol.APIByKey(r.Header.RequestApiKey)
		p.reportf(unjustifiedRequestStart,
			"starts a %s request on a connection that its sender has reported as closed", api.Name)
	}
}

// receive takes the sender's ID, the connection's number, a clock, and the open connections.
func (f *fenceState) receive(on *wire.Connection, fields []string) {
	var numbers []uint64
	for _, field := range fields[min(1, len(fields)):] {
		if n, err := strconv.ParseUint(field, 10, 64); err == nil {
			numbers = append(numbers, n)
		}
	}
	if len(numbers) < 2 {
		return
	}
	if f.senders == nil {
		f.senders, f.connections = map[string]*connectionReport{}, map[*wire.Connection]senderConnection{}
	}
	newest := f.senders[fields[0]]
	if newest == nil {
		newest = &connectionReport{}
		f.senders[strings.Clone(fields[0])] = newest
	}
	if numbers[1] > newest.clock {
		*newest = connectionReport{numbers[1], numbers[2:]}
	}
	f.connections[on] = senderConnection{newest, numbers[0]}
}

// predatesQuorumEpoch reports whether a request was sent to the leader of an earlier quorum epoch.
func (p *Process) predatesQuorumEpoch(r *wire.Request) bool {
	q := p.broker.Quorum()
	return q != nil && r.Header.Leadership > 0 && r.Header.Leadership < int64(q.Epoch())
}

// checkPredatedDecision checks that the controller does not decide on such a request.
func (p *Process) checkPredatedDecision(m protocol.Message) {
	for r, started := range p.requests {
		if started.predates && r.Message == m && !r.Closed() {
			api, _ := protocol.APIByKey(m.APIKey())
			p.reportf(unjustifiedRequestStart, "decides on a %s request that was meant for an earlier controller", api.Name)
			return
		}
	}
}

// predatedPartitions returns the partitions that this broker began to lead after the markers were sent.
func (p *Process) predatedPartitions(r *wire.Request, m *protocol.WriteTxnMarkersRequest) (keys []view.LogKey) {
	for _, marker := range m.Markers {
		for _, topic := range marker.Topics {
			for _, index := range topic.PartitionIndexes {
				local := p.replicaOf(topic.Name, protocol.UUID{}, index)
				if local != nil && local.IsLeader() && r.Header.Leadership > 0 && r.Header.Leadership < int64(local.LeaderSince()) {
					keys = append(keys, view.KeyOfLog(local.Log))
				}
			}
		}
	}
	return keys
}

func (p *Process) checkPredatedMarkers(response *protocol.WriteTxnMarkersResponse, predated []view.LogKey) {
	for _, marker := range response.Markers {
		for _, topic := range marker.Topics {
			for _, row := range topic.Partitions {
				local := p.replicaOf(topic.Name, protocol.UUID{}, row.PartitionIndex)
				if row.ErrorCode == protocol.ErrNone && local != nil && slices.Contains(predated, view.KeyOfLog(local.Log)) {
					p.reportf(unjustifiedRequestStart,
						"writes a marker to %s that was meant for an earlier leader", violation.Partition(local.Log.Name))
				}
			}
		}
	}
}
