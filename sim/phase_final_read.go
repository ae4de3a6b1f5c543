package sim

import (
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/clients/client"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/plan"
)

// finalReadTimeout bounds the final read of all logs, on the slowest disk with the smallest
// fetches.
const finalReadTimeout = 5 * time.Minute

// startFinalRead starts the client that reads every partition again from its log start.
func (s *simulation) startFinalRead() {
	s.ledger.BeginFinalRead()
	o := s.clientOptions(machine.FinalReaderID, 18)
	o.Hooks.Batches.IsFinalReader = true
	o.ChurnTopicIDs = make(map[ledger.Partition]protocol.UUID)
	for i, partition := range s.ledger.Partitions() {
		if id, ok := s.ledger.TopicID(partition); ok {
			o.ChurnTopicIDs[partition] = id
		}
		o.Consumers = append(o.Consumers, client.ConsumerPlan{
			Consumer:  plan.Consumer{ID: uint64(i), Topic: partition.Topic, WaitMax: 200 * time.Millisecond, BytesMin: 1, BytesMax: 1 << 20},
			Partition: partition, TimestampLookups: 8, FinalFetches: 8,
		})
	}
	s.FinalReader = s.machines.StartClient(o)
	s.checks.Progress.Check(s.shouldStop()) // the readers are waiting from now on
}

// pendingFinalRead describes what the final read has not covered yet, or returns "".
func (s *simulation) pendingFinalRead() string {
	return firstPending(s.pendingCompactedTopic, s.pendingTopicModels, s.pendingTransactionRead, s.checks.Liveness.PendingFinalReader)
}

// checkFinalState checks the result of the final read, the metadata and all disks.
func (s *simulation) checkFinalState() {
	type row struct{ from, to int64 }
	rows := make(map[ledger.Partition]row)
	for _, c := range s.FinalReader.Consumers {
		rows[c.Partition()] = row{c.FirstOffset(), c.Position()}
		if c.AtEnd() {
			s.witness.MarkFinalPoll(c.Reader())
		}
	}
	s.ledger.CheckFinalRead(func(p ledger.Partition) (from, to int64) { return rows[p].from, rows[p].to })
	s.checks.Quorum.CheckConverged()
	s.checkHosts()
	for _, b := range s.machines.Brokers {
		s.checks.Recovery.CheckDisk(b.Broker, b.SurvivesPowerLoss())
	}
	s.checks.Copies.CheckAll()
}
