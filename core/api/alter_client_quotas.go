package api

import (
	"fmt"
	"strings"

	"barnabas/core/event"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

// decideAlterClientQuotas sets and removes quotas. It responds once all unfenced brokers have
// applied the change.
//
// Key 49, versions 0–1 (flexible from 1).
//
//   - The changes to one entity are atomic. An entity that is listed twice is rejected.
func decideAlterClientQuotas(s ActiveController, m *protocol.AlterClientQuotasRequest, done func(*protocol.AlterClientQuotasResponse)) {
	records, response := s.Controller().AlterClientQuotas(m)
	if m.ValidateOnly {
		done(response)
		return
	}
	s.CommitInBatches(records, func(err error) {
		if err != nil {
			done(rejectAlterClientQuotas(m, CommitErrorCode(err)))
			return
		}
		logQuotaChanges(s.Env().Log, records)
		s.AwaitBrokers(respondOnCommit(m, response, rejectAlterClientQuotas, done))
	})
}

func rejectAlterClientQuotas(m *protocol.AlterClientQuotasRequest, err error) *protocol.AlterClientQuotasResponse {
	response := protocol.NewAlterClientQuotasResponse()
	for i := range m.Entries {
		row := protocol.NewAlterClientQuotasResponseEntryData()
		row.ErrorCode, row.ErrorMessage = errorCode(err)
		for _, e := range m.Entries[i].Entity {
			row.Entity = append(row.Entity, protocol.AlterClientQuotasResponseEntityData(e))
		}
		response.Entries = append(response.Entries, row)
	}
	return response
}

// logQuotaChanges logs each changed quota.
func logQuotaChanges(to event.Logger, records []protocol.Record) {
	log := event.NewBatch(to)
	for _, r := range records {
		m, ok := r.Message.(*protocol.ClientQuotaRecord)
		if !ok {
			continue
		}
		value := fmt.Sprintf("%g", m.Value)
		if m.Remove {
			value = "none"
		}
		event.ControllerQuotaChanged.Logf(log,
			"quota of %s: %s set to %s", strings.TrimSuffix(metadata.QuotaName(m.Entity), ", "), m.Key, value)
	}
	log.End()
}
