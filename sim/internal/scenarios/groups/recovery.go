package groups

import (
	"fmt"

	"barnabas/core/protocol"
	"barnabas/sim/internal/scenarios/ops"
	"barnabas/sim/scenario"
)

// recoverySetup turns off the replication model, which excludes a rebuilt metadata log.
func recoverySetup(*scenario.Draws) scenario.Setup {
	violated := []string{"IllegalReplicationStep", "ISRNotLinearizable"}
	return scenario.Setup{Brokers: 3, Voters: 1, Apart: true, AllowedViolations: violated}.With(
		"group.streams.initial.rebalance.delay.ms", "0", "min.insync.replicas", "1",
		"transaction.state.log.min.isr", "1", "share.coordinator.state.topic.min.isr", "1",
		"transaction.partition.verification.enable", "false")
}

// newHistory runs recover-quorum while groups of all types have members, and transactions are open. The
// memberships end, except in the share group (rule S54), and the transactions are aborted (rule S50).
// Committed offsets stay, and so do the members that join afterward.
func newHistory(r *scenario.Run) {
	const controller, txnID, committed, pending = 1, "old", 3, 9
	r.MakeTopic(typedTopic, 2)
	members := joinAllTypes(r, committed)
	p, idle, unknown := ops.NewProducer(r, txnID), ops.NewProducer(r, "idle"), ops.NewProducer(r, "")
	for index := range int32(2) {
		ops.AddPartition(r, txnID, p, typedTopic, index)
		writeInTxn(r, txnID, p, index)
		// No coordinator tracks these two transactions, so the partition's leader must abort them.
		writeInTxn(r, "idle", idle, index)
		writeInTxn(r, "unknown", unknown, index)
		r.Write(typedTopic, index, r.Values("kept"))
	}
	for _, m := range members {
		if m.kind != shareType {
			addOffsetsToTxn(r, txnID, p, m.group)
			r.Expect(m.send(txnCommitRequest(m, txnID, p, pending), ops.ExplicitTxnVersion))
		}
	}
	r.Calm()

	r.Step("rebuild the quorum")
	for _, id := range append(r.Brokers(), controller) {
		r.Kill(id)
	}
	ops.AwaitRestore(r, controller, r.Disk(controller).Snapshot(), r.RebuildQuorum)
	r.Start(r.Nodes()...)
	r.Calm()

	for _, m := range members {
		if m.kind == shareType {
			m.heartbeat()
			continue
		}
		m.commit(pending, protocol.ErrUnknownMemberId)
		m.heartbeat(protocol.ErrUnknownMemberId)
		m.expectOffset(committed)
		m.join()
	}
	r.Step("the old producer commits")
	end := &protocol.EndTxnRequest{TransactionalId: txnID, ProducerId: p.ID, ProducerEpoch: p.Epoch, Committed: true}
	r.Expect(scenario.CallCoordinator[protocol.Message](r, scenario.TransactionCoordinator, txnID, end, ops.ExplicitTxnVersion), protocol.ErrProducerFenced)
	for index := range int32(2) {
		r.Within(scenario.RecoveryTimeout, func() string {
			if got := r.Read(typedTopic, index, 0, true); len(got) != 1 || string(got[0].Value) != "kept" {
				return fmt.Sprintf("committed records of partition %d: got %v, want only the value kept", index, got)
			}
			return ""
		})
	}
	r.Restart(scenario.Pick(r, r.Brokers()...))
	for _, m := range members {
		m.heartbeat()
	}
}

func writeInTxn(r *scenario.Run, txnID string, p scenario.Producer, index int32) {
	const explicitTxnVersion = 11 // the last one of Produce that does not add its partitions
	b := r.Values("aborted")
	b.Producer, b.Transactional = &p, true
	request := r.ProduceRequest(typedTopic, index, b.Bytes())
	request.TransactionalId = protocol.String(txnID)
	r.Expect(scenario.Call[protocol.Message](r.To(r.Leader(typedTopic, index)), request, explicitTxnVersion))
}
