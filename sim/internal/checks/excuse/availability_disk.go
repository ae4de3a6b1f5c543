package excuse

import (
	"time"

	"barnabas/sim/simdisk"
)

// A disk that never recovers blocks no service for good. It only extends the deadlines, by the time that
// its limits need for the work. Without limits, all of these times are 0.

const (
	// queuedRequests and queuedBytes are the other work behind which one operation may wait.
	queuedRequests = 16
	queuedBytes    = 256 << 10
	// WaitsPerRequest is how many disk operations a request may wait for in turn, on all nodes together.
	WaitsPerRequest = 12
	// requestsPerRecovery counts a restart, an election, a registration, a change of leader, a change of
	// the ISR, and the five requests of a transaction.
	requestsPerRecovery = 10
	syncsPerSegment     = 3
	// transfersPerByte counts the journal, the partition log and a read.
	transfersPerByte = 3
)

// Disk is a throttled disk and what it stores.
type Disk struct {
	simdisk.Limits
	Segments, Bytes int64
}

// RequestTime returns how much longer a request may take because of the disk.
func (d Disk) RequestTime() time.Duration {
	return WaitsPerRequest * d.operationTime(queuedRequests, queuedBytes)
}

// RecoveryTime returns how much longer a cluster may take to recover because of the disk. A replica may
// have to copy all of its data.
func (d Disk) RecoveryTime() time.Duration {
	rolls := time.Duration(syncsPerSegment*d.Segments) * d.operationTime(1, 0)
	return requestsPerRecovery*d.RequestTime() + rolls + transfersPerByte*d.operationTime(0, d.Bytes)
}

func (d Disk) operationTime(requests, bytes int64) time.Duration {
	at := func(amount, perSecond int64) time.Duration {
		if perSecond == 0 {
			return 0
		}
		return time.Duration(amount) * time.Second / time.Duration(perSecond)
	}
	return d.Latency + max(at(requests, d.IOPS), at(bytes, d.BytesPerSecond))
}
