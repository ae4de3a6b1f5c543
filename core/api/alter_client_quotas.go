package api

import (
	"fmt"
	"strings"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

// decideAlterClientQuotas sets quotas and takes them away, and answers when all brokers in service go by them.
//
// Key 49, versions 0–1 (flexible from 1).
//
//   - Each entity gets all that is asked for it, or nothing. One that is named twice gets nothing.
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
		s.LogChanges(quotaLogLines(records))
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

// quotaLogLines tell the operator of quotas that changed.
func quotaLogLines(records []protocol.Record) (lines []string) {
	for _, r := range records {
		m, ok := r.Message.(*protocol.ClientQuotaRecord)
		if !ok {
			continue
		}
		value := fmt.Sprintf("%g", m.Value)
		if m.Remove {
			value = "none"
		}
		lines = append(lines, fmt.Sprintf("quota of %s: %s is %s now", strings.TrimSuffix(metadata.QuotaName(m.Entity), ", "), m.Key, value))
	}
	return lines
}
