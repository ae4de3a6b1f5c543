package controller

import (
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/record"
)

// maxWriterNameBytes is above the size of any writer object's name.
const maxWriterNameBytes = 64

// ReportTiering returns the records for the tiered storage fields of an accepted heartbeat.
func (c *Controller) ReportTiering(m *protocol.BrokerHeartbeatRequest) (records []protocol.Record) {
	if b := c.image.Brokers.At(m.BrokerId); b != nil && m.StoreClaim > 0 {
		records = c.image.ClaimRecords(b.Incarnation, record.Offset(m.StoreClaim))
	}
	// Of the brokers that begin to use different stores, only the first succeeds (rule R10).
	if m.StoredWriter != "" && len(m.StoredWriter) <= maxWriterNameBytes && m.ReplacedWriter == c.image.LastWriter() {
		records = append(records, metadata.LastWriterRecord(m.StoredWriter))
	}
	return records
}
