package sim

import (
	"strconv"
	"strings"
	"time"

	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/clients/client"
	"barnabas/sim/internal/clients/workload"
	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/internal/generate/planinfo"
	"barnabas/sim/plan"
)

// clientOptions returns the options that all clients of the run share.
func (s *simulation) clientOptions(id uint64, fetchVersion int16) client.Options {
	h := s.checks.Hooks()
	h.ProducerIDsExpire = planinfo.ProducerIDExpiration(s.Plan) < planinfo.Week || s.Plan.HasClockMistake()
	// Release 0.9 neither stores arrival times nor passes them on (rule S66).
	h.KeepsBackfills = s.Plan.Value("log.retention.ms") == "" && s.Plan.Value("log.retention.check.interval.ms") != "" &&
		!nemesis.Has[*nemesis.Downgrade](s.Plan)
	h.MayResetProducerState = s.mayResetProducerState()
	h.MayLoseProducerState = h.ProducerIDsExpire || h.MayResetProducerState || s.IsReplicated() || s.Plan.MayFailDirectory() ||
		nemesis.Has[*nemesis.UncleanElection](s.Plan)
	h.BrokerConfig = func(name string) string { return nemesis.StaticConfig(s.Plan, name) }
	h.NeverRetry, h.HasTransactions, h.TopicConfigs = s.weakness.neverRetry, usesTransactions(s.Plan), &s.topicConfigs
	h.CountOperation, h.Acked = func() { s.result.Operations++ }, func() { s.result.Acked++ }
	h.CountChange, h.CountRequest, h.CountResponse = s.machines.CountFault, s.countRequest, s.countResponse
	h.TopicCreated, h.VetoesReassignment = s.nemesis.OnTopicCreated, s.nemesis.VetoesReassignment
	h.WallClock, h.OffsetRetention, h.SegmentBaseOffsets = s.machines.WallMillis, s.offsetRetention, s.segmentBaseOffsets
	h.ReorderedReplicas = func(p ledger.Partition) [][]int32 { return s.nemesis.ReorderedReplicas[p] }
	h.MaxWriteLatency = func() time.Duration { return s.maxLatency("write") }
	h.FirstProducerID = func() int64 { return s.FirstProducerID }
	h.ClockSkew = func() time.Duration {
		return time.Duration(s.MaxClockShift-s.machines.MinClockShift) * time.Millisecond
	}
	h.Batches = ledger.OutcomeRecorder{Table: s.outcomes, Client: id}
	o := client.Options{ID: id, Random: s.kernel.Random, FetchVersion: fetchVersion, Hooks: h, CanReassign: s.IsCluster()}
	for _, id := range s.DataBrokerIDs() {
		o.Brokers = append(o.Brokers, s.Broker(id).Address)
	}
	o.ControllerOnlyNodes = int32(len(s.machines.Brokers) - len(o.Brokers))
	return o
}

// mayResetProducerState reports whether a replica may fall behind its leader's log start. It then
// resets its log and loses the state of earlier producers, which matters if it later leads, as in
// Kafka. A replica can fall that far behind after it leaves the ISR or its disk is rolled back.
func (s *simulation) mayResetProducerState() bool {
	goes := s.retention.Age >= 0 && s.retention.Age < planinfo.Week || s.retention.Bytes != ledger.Forever.Bytes
	for i := range s.Plan.Clients {
		goes = goes || len(s.Plan.Clients[i].Deletions) > 0
	}
	goes = goes || nemesis.DisablesTiering(s.Plan, s.Plan.Topics[0])
	return goes && s.Plan.Brokers() > 1
}

// plannedClientOptions returns the options and scripts of a client of the plan.
func (s *simulation) plannedClientOptions(p *plan.Client) client.Options {
	o := s.clientOptions(p.ID, p.FetchVersion)
	o.Linger = p.Linger
	stopAt := instant(s.Plan.Virtual)
	for _, producer := range p.Producers {
		o.Producers = append(o.Producers, client.ProducerPlan{
			Producer: producer, Partition: ledger.Partition{Topic: producer.Topic, Index: planinfo.PartitionOf(s.Plan, &producer)},
			DurableAcks: s.isDurableAck(producer.Acks), StopAt: stopAt,
		})
	}
	for _, consumer := range p.Consumers {
		o.Consumers = append(o.Consumers, client.ConsumerPlan{
			Consumer: consumer, Partition: ledger.Partition{Topic: consumer.Topic, Index: consumer.Partition}, StopAt: stopAt,
		})
	}
	for _, churn := range p.Churns {
		o.Churns = append(o.Churns, client.ChurnPlan{
			Churn: churn, Retention: func(own []plan.Setting) ledger.Retention { return topicRetention(s.Plan, own) }, DurableAcks: s.isDurableAck(churn.Producer.Acks), StopAt: stopAt,
		})
	}
	for _, deletion := range p.Deletions {
		o.Deletions = append(o.Deletions, client.DeletionPlan{
			Deletion: deletion, Partition: ledger.Partition{Topic: deletion.Topic}, StopAt: stopAt,
		})
	}
	for _, member := range p.Members {
		o.Members = append(o.Members, client.MemberPlan{Member: member, Partitions: planinfo.PartitionsPerTopic(s.Plan), StopAt: stopAt})
	}
	return o
}

// startWorkloads starts the workloads of a client that begin right after its producers, consumers
// and group members.
func (s *simulation) startWorkloads(c *client.Client, p *plan.Client) {
	stopAt := instant(s.Plan.Virtual)
	for _, inquiry := range p.Inquiries {
		workload.StartAPIChecker(c, workload.APICheckerPlan{
			Inquiry: inquiry, Partition: ledger.Partition{Topic: inquiry.Topic, Index: inquiry.Partition}, StopAt: stopAt,
		})
	}
	for _, rival := range p.TopicAdmins {
		workload.StartRacingAdmin(c, workload.RacingAdminPlan{
			TopicAdmin: rival, StopAt: stopAt, Record: s.checks.History.AddRacingAdminRequest,
		})
	}
	for _, guest := range p.ACLUsers {
		workload.StartACLUser(c, workload.ACLUserPlan{ACLUser: guest, StopAt: stopAt})
	}
}

// isDurableAck reports whether an acknowledged record must never be lost. With acks=1 that holds
// only if no other broker can become leader.
func (s *simulation) isDurableAck(acks int16) bool {
	return acks == -1 || acks == 1 && s.Plan.Brokers() == 1
}

// segmentBaseOffsets returns the base offsets of the partition's segment files on the first broker.
func (s *simulation) segmentBaseOffsets(p ledger.Partition) (bases []int64) {
	for _, name := range s.machines.Brokers[0].Disk.Names(view.DataDir + "/" + p.String()) {
		if digits, isLog := strings.CutSuffix(name, ".log"); isLog {
			if base, err := strconv.ParseInt(digits, 10, 64); err == nil {
				bases = append(bases, base)
			}
		}
	}
	return bases
}
