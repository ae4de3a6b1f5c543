package core

import (
	"fmt"

	"barnabas/core/api"
	"barnabas/core/config"
	"barnabas/core/controller"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/quorum"
)

// local is the controller in this process, as requests see it that it decides about.
type local struct{ b *Broker }

func (l local) Controller() *controller.Controller { return l.b.controller }
func (l local) Quorum() *quorum.Quorum             { return l.b.quorum }
func (l local) Settings() *config.Settings         { return l.b.options.Settings }
func (l local) Tell(lines []string)                { l.b.tell(lines) }
func (l local) ElectUnclean()                      { l.b.sessions.electUnclean() }

func (l local) Commit(records []protocol.Record, done func(error)) { l.b.quorum.Append(records, done) }

func (l local) CommitInPieces(records []protocol.Record, done func(error)) { l.b.append(records, done) }

// BrokerRegistration decides, and answers when the broker is registered.
func (l local) BrokerRegistration(m *protocol.BrokerRegistrationRequest, done func(*protocol.BrokerRegistrationResponse)) {
	if m.ClusterId != l.b.directory.Identity.ClusterID {
		done(refused[*protocol.BrokerRegistrationResponse](l.b, m, protocol.ErrInconsistentClusterId))
		return
	}
	if l.b.sessions.isDuplicate(m) {
		done(refused[*protocol.BrokerRegistrationResponse](l.b, m, protocol.ErrDuplicateBrokerRegistration))
		return
	}
	records, answer := l.b.controller.BrokerRegistration(m, l.b.quorum.End(), l.b.sessions.lives(m.BrokerId))
	if answer.ErrorCode == protocol.ErrNone {
		l.b.sessions.begun(m.BrokerId)
	}
	l.b.tell(l.b.controller.Losses(records))
	l.b.append(records, func(err error) {
		if err != nil {
			answer = refused[*protocol.BrokerRegistrationResponse](l.b, m, api.CodeOfCommit(err))
		}
		done(answer)
	})
}

// BrokerHeartbeat decides, and answers when what came of it is committed.
func (l local) BrokerHeartbeat(m *protocol.BrokerHeartbeatRequest, done func(*protocol.BrokerHeartbeatResponse)) {
	summaries, err := metadata.DecodeLogSummaries(m.LogSummaries)
	if err != nil {
		done(refused[*protocol.BrokerHeartbeatResponse](l.b, m, protocol.ErrInvalidRequest))
		return
	}
	records, answer := l.b.controller.BrokerHeartbeat(m, func() bool { return l.b.sessions.handedOver(m.BrokerId) })
	if answer.ErrorCode == protocol.ErrNone {
		l.b.sessions.heard(m.BrokerId)
		l.b.sessions.known.Set(m.BrokerId, m.CurrentMetadataOffset)
		l.b.sessions.tellKnown()
	}
	if len(records) == 0 { // nothing changed, and a heartbeat must not wait for what others change
		done(answer)
	} else {
		l.b.tell(l.b.controller.Losses(records))
		l.b.append(records, func(err error) {
			if err != nil {
				answer = refused[*protocol.BrokerHeartbeatResponse](l.b, m, api.CodeOfCommit(err))
			}
			done(answer)
		})
	}
	if answer.ErrorCode == protocol.ErrNone {
		l.b.sessions.heardOfRoom(m.BrokerId, len(m.OfflineLogDirs) > 0)
		if l.b.controller.Heard(m.BrokerId) {
			l.b.append(l.b.controller.CompleteMoves(), func(error) {})
		}
		elections, lines := l.b.controller.ReportLogs(m.BrokerId, summaries, l.b.env.Loop.Now(), l.b.sessions.length())
		if l.b.tell(lines); len(elections) > 0 {
			l.b.append(elections, func(error) {})
		}
	}
}

// refused returns the answer to a request that was not carried out.
func refused[R protocol.Message](b *Broker, m protocol.Message, code protocol.Error) R {
	return b.rows.Of(m).Refuse(m, code).(R)
}

// batchRecordsMax is how many records of such a decision go into one batch: there is one for every partition, and a batch must fit
// into the journal.
const batchRecordsMax = 500

// append appends the records of one decision, with nothing between them, and calls done when all are committed. If only the first are,
// they hold by themselves: each says something about one partition, and what they lead to comes last.
func (b *Broker) append(records []protocol.Record, done func(error)) {
	appendInBatches(b.quorum.Append, records, done)
}

// appendInBatches stops at the first batch that is rejected, because the later records depend on
// it. appendBatch reports a rejection before it returns. A batch that fails later, when the
// leadership ends, takes all following batches with it.
func appendInBatches(appendBatch func([]protocol.Record, func(error)), records []protocol.Record, done func(error)) {
	for len(records) > batchRecordsMax {
		var rejected error
		appendBatch(records[:batchRecordsMax], func(err error) { rejected = err })
		if rejected != nil {
			done(rejected)
			return
		}
		records = records[batchRecordsMax:]
	}
	appendBatch(records, done)
}

// linesMax are said of one request; of more only their number.
const linesMax = 20

// tell says what one request changed.
func (b *Broker) tell(lines []string) {
	for i, line := range lines {
		if i == linesMax {
			b.env.Talk.Say(fmt.Sprintf("… and %d more such changes at once", len(lines)-i))
			return
		}
		b.env.Talk.Say(line)
	}
}
