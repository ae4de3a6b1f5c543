package tier

import (
	"cmp"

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
// false if the topic is not tiered. Only a leader knows the offset and the sizes.
func (m *Manager) Status(p *replica.Partition) (Status, bool) {
	l, status := p.Log, Status{TieredEnd: -1, RemoteBytes: -1, LagBytes: -1}
	if !l.Config().Tiered {
		return Status{}, false
	}
	var state epochState
	if s := m.states.At(l.Number); s != nil && s.epoch == leaderEpochOf(p) {
		state = s.epochState
		if s.catalog != nil {
			status.Err = s.catalog.conflictError()
		}
		if s.isBusy() { // a job may be waiting for the backoff
			status.Err = cmp.Or(status.Err, m.store.health.backoffs[opPut].err, m.store.health.backoffs[opList].err)
		}
	}
	if status.Err = cmp.Or(m.writerError(), status.Err, state.uploadRetry.err, state.maintenanceRetry.err); m.env.Store == nil {
		status.Err = errNoStore
	}
	switch {
	case !p.IsLeader():
	case state.summary.isKnown:
		status.TieredEnd, status.RemoteBytes = max(state.summary.tieredEnd, l.LocalStart()), state.summary.remoteBytes
		status.LagBytes = closedBytesFrom(l, status.TieredEnd)
	case l.ClosedEnd() <= l.LocalStart():
		if status.TieredEnd, status.LagBytes = l.LocalStart(), 0; !l.HasRemote() {
			status.RemoteBytes = 0
		}
	case status.Err != nil: // an upper bound, so that an outage is visible even before the first listing
		status.LagBytes = closedBytesFrom(l, l.LocalStart())
	}
	return status, true
}

// LoadStatus queues a listing if Status lacks a leader's remote size. It does not wait.
func (m *Manager) LoadStatus(p *replica.Partition) {
	if status, isTiered := m.Status(p); isTiered && p.IsLeader() && status.RemoteBytes < 0 && m.env.Store != nil {
		s := m.stateOf(p)
		if s.isStatusWanted = true; s.maintenanceRetry.intervals == 0 {
			m.queueJob(s, jobListing)
		}
	}
}
