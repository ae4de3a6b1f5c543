package sim

import (
	"slices"

	"barnabas/linearizability"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/kernel"
)

// A run with a load has none of the checkers that feed a program's invariants in other runs, so this
// file feeds them.

// checkOwnInvariantsAfterStep calls the Step functions for each replica that the node's step has changed.
func (s *loadSimulation) checkOwnInvariantsAfterStep(n *kernel.Node) {
	b := s.machines.BrokerOfNode(n.ID)
	if b == nil {
		return
	}
	for p := range b.Broker.Replicas {
		key := view.KeyOfLog(p.Log)
		if !slices.Contains(s.partitionStates[key].Replicas, s.replicaStateOf(b.ID, key)) {
			s.checkOwnInvariantsOfReplica(b.Broker, key)
		}
	}
}

// historyOfBatches returns a Send for each batch, from its planned time to its acknowledgment.
func historyOfBatches(batches []Batch) *linearizability.History {
	h := new(linearizability.History)
	clients, partitions := make(map[uint64]uint32), make(map[ledger.Partition]uint32)
	sent := make(map[uint32]uint32) // records, by client
	for _, b := range batches {
		name := ledger.Partition{Topic: b.Topic, Index: b.Partition}
		if _, ok := clients[b.Client]; !ok {
			clients[b.Client] = h.AddClient(linearizability.Client{Class: linearizability.Retrying, Lossy: b.Acks != -1})
		}
		if _, ok := partitions[name]; !ok {
			partitions[name] = h.AddPartition(linearizability.Partition{Name: name.String()})
		}
		client := clients[b.Client]
		send := linearizability.Operation{
			Kind: linearizability.Send, Outcome: linearizability.Unknown, Client: client, Partition: partitions[name],
			Epoch: linearizability.NoEpoch, Offset: -1, First: linearizability.MakeValue(client, sent[client]), Count: int32(b.Records),
			Call: int64(b.Due), Return: linearizability.Never,
		}
		if b.Acked > 0 {
			send.Outcome, send.Offset, send.Return = linearizability.OK, b.Offset, int64(b.Acked)
		}
		sent[client] += uint32(b.Records)
		h.Add(send)
	}
	return h
}
