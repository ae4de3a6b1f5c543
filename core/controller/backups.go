package controller

import (
	"barnabas/core/internal/history"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

const maxBackupFactBytes = 1024

// backupRecords returns the records for a broker's report of a completed backup, or nil if the
// operations are anything else.
func backupRecords(res configResource, ops []configOp) (records []protocol.Record) {
	if res != (configResource{metadata.ResourceBroker, history.Broker}) {
		return nil
	}
	for _, op := range ops {
		isBackupFact := op.name == string(history.BackupTime) || op.name == string(history.BackupLocations)
		if !isBackupFact || op.operation != operationSet || !op.value.Valid || len(op.value.Value) > maxBackupFactBytes {
			return nil
		}
		records = append(records, versioned(0, &protocol.ConfigRecord{
			ResourceType: res.kind, ResourceName: res.name, Name: op.name, Value: op.value,
		}))
	}
	return records
}
