package sim

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"barnabas/core/task"
	"barnabas/linearizability"
	"barnabas/sim/client"
	"barnabas/sim/internal/planinfo"
	"barnabas/sim/internal/workload/access"
	"barnabas/sim/internal/workload/admin"
	"barnabas/sim/ledger"
	"barnabas/sim/plan"
	"barnabas/sim/simdisk"
)

// clientOptions returns the options that all clients of the run share.
func (s *simulation) clientOptions(id uint64, fetchVersion int16) client.Options {
	forgetful, troubled, resets := planinfo.ProducerIDExpiration(s.plan) < planinfo.Week, s.plan.MayEndDirectory(), s.mayResetProducerState()
	o := client.Options{
		ID: id, Random: s.kernel.Random, FetchVersion: fetchVersion,
		Hooks: client.Hooks{
			Ledger: s.ledger, Witness: s.witness, Violate: s.reportViolation, WallClock: s.wallMillis, ProducerIDsExpire: forgetful,
			MayLoseProducerState: forgetful || s.plan.Value("durability") == "replicated" || troubled || resets, MayResetProducerState: resets, Corrupted: s.hasCorruption,
			CountOperation: func() { s.result.Operations++ }, Acked: func() { s.result.Acked++ }, CountChange: s.countFault,
			SegmentBaseOffsets: s.segmentBaseOffsets, BrokerConfig: s.staticConfig, TopicConfigs: &s.topicConfigs, CountRequest: s.countRequest,
			TopicCreated: s.onTopicCreated, RecordsDeleted: s.checkRecordsDeleted, NeverRetry: s.weakness.neverRetry, Probe: s.probe, CountResponse: s.countResponse,
			CoordinatorEpoch: s.coordinatorEpochAt, Stopping: s.wasStoppingSince, FaultInjected: s.injectedErrorSince, MetadataCurrentAt: s.metadataCurrentAt, IsLeader: s.isLeaderAt, RequestTimedOut: s.checkRequestTimeout,
			LeaderEpoch: s.leaderEpochAt, UnderMinISR: s.wasUnderMinISR, Excused: s.isExcusedAt, Examined: s.examineAt, CountCheck: s.causes.Count,

			ReorderedReplicas:           func(p ledger.Partition) [][]int32 { return s.reorderedReplicas[p] },
			ExcusedAtGroupReplicas:      s.isExcusedAtGroupReplicas,
			VetoesReassignment:          s.vetoesReassignment,
			AllFenced:                   s.wereAllFenced,
			ShareUnavailableUntil:       s.shareUnavailableUntil,
			UnjustifiedCoordinatorError: s.unjustifiedCoordinatorError, CoordinatorSince: s.wasCoordinatorSince, ConsumerSessionTimeout: s.consumerSessionTimeout, UnjustifiedErrors: s.unjustifiedErrors,
			Incarnation:     func(address string) uint64 { return s.brokerAt(address).starts },
			MaxWriteLatency: func() time.Duration { return s.maxLatency("write") },
			ClockSkew:       func() time.Duration { return time.Duration(s.maxClockShift-s.minClockShift) * time.Millisecond },
			OffsetRetention: s.offsetRetention,
			HasTransactions: usesTransactions(s.plan), FaultsEnded: s.faultsEnded, ImageEnd: s.imageEndAt,
			Tiering: s.tieringStateAt, HasObjectStore: s.tiering != nil,
		},
	}
	for _, b := range s.brokers {
		if s.plan.Keeps(int(b.id)) {
			o.Brokers = append(o.Brokers, s.addressOf(b))
		} else {
			o.ControllerOnlyNodes++
		}
	}
	o.CanReassign = s.cluster != nil
	return o
}

// mayResetProducerState reports whether a replica may fall behind its leader's log start. It then
// resets its log and loses the state of earlier producers, which matters if it later leads, as in
// Kafka. A replica can fall that far behind after it leaves the ISR or its disk is rolled back.
func (s *simulation) mayResetProducerState() bool {
	goes := s.retention.Age >= 0 && s.retention.Age < planinfo.Week || s.retention.Bytes != ledger.Forever.Bytes
	for i := range s.plan.Clients {
		goes = goes || len(s.plan.Clients[i].Deletions) > 0
	}
	goes = goes || disablesTiering(s.plan, s.plan.Topics[0])
	return goes && s.plan.Brokers() > 1
}

// plannedClientOptions returns the options and scripts of a client of the plan.
func (s *simulation) plannedClientOptions(p *plan.Client) client.Options {
	o := s.clientOptions(p.ID, p.FetchVersion)
	o.Linger = p.Linger
	stopAt := task.Instant(0).Add(s.plan.Virtual)
	for _, producer := range p.Producers {
		o.Producers = append(o.Producers, client.ProducerPlan{
			Producer: producer, Partition: ledger.Partition{Topic: producer.Topic, Index: producer.Partition}, DurableAcks: s.isDurableAck(producer.Acks), StopAt: stopAt,
		})
	}
	for _, consumer := range p.Consumers {
		o.Consumers = append(o.Consumers, client.ConsumerPlan{
			Consumer: consumer, Partition: ledger.Partition{Topic: consumer.Topic, Index: consumer.Partition}, StopAt: stopAt,
		})
	}
	for _, churn := range p.Churns {
		o.Churns = append(o.Churns, client.ChurnPlan{
			Churn: churn, Retention: func(own []plan.Setting) ledger.Retention { return topicRetention(s.plan, own) }, DurableAcks: s.isDurableAck(churn.Producer.Acks), StopAt: stopAt,
		})
	}
	for _, deletion := range p.Deletions {
		o.Deletions = append(o.Deletions, client.DeletionPlan{
			Deletion: deletion, Partition: ledger.Partition{Topic: deletion.Topic}, StopAt: stopAt,
		})
	}
	for _, member := range p.Members {
		o.Members = append(o.Members, client.MemberPlan{Member: member, Partitions: partitionsPerTopic(s.plan), StopAt: stopAt})
	}
	return o
}

// startWorkloads starts the workloads of a client that begin right after its producers, consumers
// and group members.
func (s *simulation) startWorkloads(c *client.Client, p *plan.Client) {
	stopAt := instant(s.plan.Virtual)
	for _, inquiry := range p.Inquiries {
		admin.StartAPIChecker(c, admin.APICheckerPlan{
			Inquiry: inquiry, Partition: ledger.Partition{Topic: inquiry.Topic, Index: inquiry.Partition}, StopAt: stopAt,
		})
	}
	for _, rival := range p.Rivals {
		admin.StartRacingAdmin(c, admin.RacingAdminPlan{
			Rival: rival, StopAt: stopAt, Record: func(r linearizability.TopicRequest) { s.racingAdminHistory = append(s.racingAdminHistory, r) },
		})
	}
	for _, guest := range p.Guests {
		access.StartACLUser(c, access.ACLUserPlan{Guest: guest, StopAt: stopAt})
	}
}

// isDurableAck reports whether an acknowledged record must never be lost. With acks=1 that holds
// only if no other broker can become leader.
func (s *simulation) isDurableAck(acks int16) bool {
	return acks == -1 || acks == 1 && s.plan.Brokers() == 1
}

// isLeaderAt reports whether the broker at the address is the partition's elected leader and knows
// it.
func (s *simulation) isLeaderAt(p ledger.Partition, address string) bool {
	image := s.committedImage()
	if image == nil {
		return true // single-broker run
	}
	t := image.Topics.At(p.Topic)
	if t == nil {
		return false
	}
	elected := t.Partitions.At(p.Index)
	return s.leaderReplica(elected) != nil && s.zombieOf(elected.Leader) == nil && s.addressOf(s.broker(elected.Leader)) == address
}

func (s *simulation) startClient(o client.Options) *client.Client {
	host := s.world.Add(simdisk.Plain(simdisk.Ordered)) // clients use no disk
	host.Node.Key = firstClientKey + o.ID
	host.Node.Crashed = func(cause any, stack string) { s.reportPanic(fmt.Sprintf("client %d", o.ID), cause, stack) }
	s.clientNodes, s.clientHosts = append(s.clientNodes, host.Node), append(s.clientHosts, host)
	s.recorder.NameNode(host.Node, fmt.Sprintf("client %d", o.ID))
	e := host.Start()
	e.Network = checkedNetwork{blackoutNetwork{e.Network, s}, s}
	return client.Start(e, o)
}

// segmentBaseOffsets returns the base offsets of the partition's segment files on the first broker.
func (s *simulation) segmentBaseOffsets(p ledger.Partition) (bases []int64) {
	for _, name := range s.brokers[0].disk.Names(dataDir + "/" + p.String()) {
		if digits, isLog := strings.CutSuffix(name, ".log"); isLog {
			if base, err := strconv.ParseInt(digits, 10, 64); err == nil {
				bases = append(bases, base)
			}
		}
	}
	return bases
}
