package core

import (
	"bytes"
	"strings"

	"barnabas/core/api"
	"barnabas/core/config"
	"barnabas/core/controller"
	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/metadata"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/quorum"
)

// localController implements api.ActiveController with the controller in this process.
type localController struct{ b *Broker }

func (l localController) Controller() *controller.Controller { return l.b.controller }
func (l localController) Quorum() *quorum.Quorum             { return l.b.quorum }
func (l localController) Settings() *config.Settings         { return l.b.options.Settings }
func (l localController) Env() *env.Env                      { return &l.b.env }
func (l localController) ElectUnclean()                      { l.b.sessions.electUnclean() }

func (l localController) Commit(records []protocol.Record, done func(error)) {
	l.b.appendBatch(records, done)
}

func (l localController) CommitInBatches(records []protocol.Record, done func(error)) {
	if mutant.On(mutant.MetadataAcknowledgedEarly) {
		l.b.confirmUncommitted(records, done)
		return
	}
	l.b.appendRecords(records, done)
}

// BrokerRegistration registers a broker, and responds once the registration is committed.
func (l localController) BrokerRegistration(m *protocol.BrokerRegistrationRequest, done func(*protocol.BrokerRegistrationResponse)) {
	if m.ClusterId != l.b.directory.Identity.ClusterID {
		done(errorResponse[*protocol.BrokerRegistrationResponse](l.b, m, protocol.ErrInconsistentClusterId))
		return
	}
	if l.b.sessions.isDuplicate(m) {
		done(errorResponse[*protocol.BrokerRegistrationResponse](l.b, m, protocol.ErrDuplicateBrokerRegistration))
		return
	}
	if l.b.sessions.mayReachOriginal(m) { // the broker retries
		done(errorResponse[*protocol.BrokerRegistrationResponse](l.b, m, protocol.ErrRequestTimedOut))
		return
	}
	l.b.admitDirectory(m)
	records, response := l.b.controller.BrokerRegistration(m, l.b.quorum.End(), l.b.sessions.isAlive(m.BrokerId))
	if response.ErrorCode == protocol.ErrNone {
		l.b.sessions.onRegistered(m.BrokerId)
	}
	l.b.controller.LogDataLoss(l.b.env.Log, records)
	l.b.appendRecords(records, func(err error) {
		if err != nil {
			response = errorResponse[*protocol.BrokerRegistrationResponse](l.b, m, api.CommitErrorCode(err))
		}
		done(response)
	})
	l.b.sessions.enableSafeMinISR() // before a topic can get a replica on this broker
}

// BrokerHeartbeat renews a broker's session, and responds once any resulting changes are committed.
func (l localController) BrokerHeartbeat(m *protocol.BrokerHeartbeatRequest, done func(*protocol.BrokerHeartbeatResponse)) {
	if l.b.sessions.rejectsRelease(m) {
		done(errorResponse[*protocol.BrokerHeartbeatResponse](l.b, m, protocol.ErrUnsupportedVersion))
		return
	}
	m = cloneHeartbeat(m)
	summaries, err := metadata.DecodeLogSummaries(m.LogSummaries)
	if err != nil || metadata.DecodeLogRanks(m.LogRanks, summaries) != nil {
		done(errorResponse[*protocol.BrokerHeartbeatResponse](l.b, m, protocol.ErrInvalidRequest))
		return
	}
	mustFence := l.b.sessions.assess(m)
	m.WantFence = m.WantFence || mustFence
	records, response := l.b.controller.BrokerHeartbeat(m, func() bool { return l.b.sessions.isHandoverComplete(m.BrokerId) })
	if missed := l.b.controller.MissedDeletions(m.BrokerId, summaries); len(missed) > 0 {
		response.MissedDeletions = &protocol.BrokerHeartbeatDeletions{LogSummaries: metadata.EncodeLogSummaries(missed)}
	}
	response.Health = l.b.sessions.healthVerdict(m)
	response.DifferingConfigs = strings.Join(l.b.sessions.differingConfigs(m.BrokerId), "\n")
	isAccepted := response.ErrorCode == protocol.ErrNone
	if isAccepted {
		l.b.noteHeartbeat(m.BrokerEpoch)
	}
	if len(records) > 0 {
		l.b.sessions.isReplicationCheckDue = true // the broker may be able to take replicas now
		l.b.controller.LogDataLoss(l.b.env.Log, records)
		l.b.appendRecords(records, func(err error) {
			if err != nil {
				response = errorResponse[*protocol.BrokerHeartbeatResponse](l.b, m, api.CommitErrorCode(err))
			}
			done(response)
		})
	}
	// A waiter's response starts the next request of its connection. That request may change the
	// metadata, so the records must be appended first. It may also start a reassignment, for which this
	// heartbeat is too old (rule S16).
	wasAwaited := false
	if isAccepted {
		wasAwaited = l.b.controller.OnHeartbeat(m.BrokerId)
		if facts := l.b.controller.ReportTiering(m); len(facts) > 0 {
			l.b.appendRecords(facts, func(error) {})
		}
		l.b.sessions.touch(m.BrokerId)
		l.b.sessions.suspicions.Delete(m.BrokerId)
		l.b.sessions.metadataOffsets.Set(m.BrokerId, m.CurrentMetadataOffset)
		l.b.sessions.notifyWaiters()
	}
	if len(records) == 0 { // a heartbeat without changes must not wait for unrelated commits
		done(response)
	}
	if response.ErrorCode == protocol.ErrNone {
		l.b.sessions.moveLeaders(m)
		moves, mayUnblock := l.b.controller.ReportCorruption(m.BrokerId, metadata.DecodeCorruptReplicas(m.CorruptReplicas))
		if len(moves) > 0 {
			event.ControllerCorruptReplicas.Logf(l.b.env.Log,
				"broker %d has corrupt replicas: moving the leadership of %d partitions", m.BrokerId, len(moves))
			l.b.appendRecords(moves, func(error) {})
		}
		if wasAwaited || mayUnblock {
			l.b.appendRecords(l.b.controller.CompleteReassignments(), func(error) {})
		}
		elections := l.b.controller.CompareLogs(l.b.env.Log, m.BrokerId, summaries, l.b.env.Loop.Now(), l.b.sessions.timeout())
		if len(elections) > 0 {
			l.b.appendRecords(elections, func(error) {})
		}
		l.b.sessions.returnLeaderships(m)
	}
}

// cloneHeartbeat returns a copy that stays valid after the response, which releases the request's
// memory.
func cloneHeartbeat(m *protocol.BrokerHeartbeatRequest) *protocol.BrokerHeartbeatRequest {
	c := *m
	c.CorruptReplicas, c.ReleasedTopics = bytes.Clone(m.CorruptReplicas), bytes.Clone(m.ReleasedTopics)
	c.LogSummaries, c.LogRanks = bytes.Clone(m.LogSummaries), bytes.Clone(m.LogRanks)
	c.StoredWriter, c.ReplacedWriter = strings.Clone(m.StoredWriter), strings.Clone(m.ReplacedWriter)
	c.SafetyConfigs = strings.Clone(m.SafetyConfigs)
	return &c
}

// errorResponse returns the typed error response for a request that was not executed.
func errorResponse[R protocol.Message](b *Broker, m protocol.Message, code protocol.Error) R {
	return b.specs.Of(m).Reject(m, code).(R)
}

// maxBatchRecords bounds the records per metadata batch. A decision can have one record per
// partition, and a batch must fit into the journal.
const maxBatchRecords = 500

// appendRecords appends the records of one decision contiguously, and calls done when all are
// committed. Any prefix must be valid alone: each record concerns one partition, and records that
// depend on them come last.
func (b *Broker) appendRecords(records []protocol.Record, done func(error)) {
	appendInBatches(b.appendBatch, records, done)
}

func (b *Broker) appendBatch(records []protocol.Record, done func(error)) {
	if b.quorum.IsLeader() {
		b.controllerMetrics.count(b.controller.Image(), records)
		b.sessions.scheduleElectionRetry()
	}
	b.quorum.Append(records, done)
}

// appendInBatches stops at the first batch that is rejected, because the later records depend on
// it. appendBatch reports a rejection before it returns. A batch that fails later, when the
// leadership ends, takes all following batches with it.
func appendInBatches(appendBatch func([]protocol.Record, func(error)), records []protocol.Record, done func(error)) {
	for len(records) > maxBatchRecords {
		var rejected error
		appendBatch(records[:maxBatchRecords], func(err error) { rejected = err })
		if rejected != nil {
			done(rejected)
			return
		}
		records = records[maxBatchRecords:]
	}
	appendBatch(records, done)
}
