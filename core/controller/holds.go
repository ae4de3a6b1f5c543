package controller

import (
	"barnabas/core/internal/history"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

// isHoldRelease reports whether the operation confirms a recovery (rule S51).
func isHoldRelease(res configResource, op configOp) bool {
	isDefault := res == configResource{kind: metadata.ResourceBroker}
	return isDefault && op.operation == operationDelete && history.Fact(op.name).IsHold()
}

// releaseRecords returns the record that releases a hold, if it is set.
func (c *Controller) releaseRecords(hold string) []protocol.Record {
	if !history.Fact(hold).IsSet(c.Image()) {
		return nil
	}
	release := &protocol.ConfigRecord{ResourceType: metadata.ResourceBroker, ResourceName: history.Broker, Name: hold}
	records := []protocol.Record{versioned(0, release)}
	if history.Fact(hold) == history.CleanupHold {
		records = append(records, c.releaseRecords(string(history.AccessHold))...)
	}
	return records
}
