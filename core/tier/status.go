package tier

import (
	"barnabas/core/record"
	"barnabas/core/replica"
)

// Stats are a broker's counters of tiered storage.
type Stats struct {
	Puts, Gets, Lists, Deletes int64 // requests, including failed ones
	Errors                     int64 // failed requests
	UploadedBytes              int64
	DownloadedBytes            int64
	CorruptReads               int64 // trailers and chunks with a wrong checksum
}

// Stats returns the counters.
func (m *Manager) Stats() Stats { return m.stats }

// Status is the tiered storage state of one replica.
type Status struct {
	TieredEnd   record.Offset // the offset after the last uploaded record, or -1 if unknown
	RemoteBytes int64         // the size of the objects from the log start offset on, or -1 if unknown
	LagBytes    int64         // the size of the closed segments that are not uploaded, or -1 if unknown
	Err         error         // why uploads are stalled, or nil
}

// Status returns what is known of the replica without a request to the object store. It returns
// false if the topic is not tiered.
func (m *Manager) Status(p *replica.Partition) (Status, bool) { return Status{}, false }
