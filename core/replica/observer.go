package replica

import (
	"barnabas/core/protocol"
	"barnabas/core/record"
)

// Observer is a hook for checkers that follow the replicas step by step. It must not change them.
type Observer interface {
	// Observe is called before a replica applies metadata, after its high watermark or its leader's
	// log start has advanced, and after a bootstrap has replaced its log. One step of the event loop
	// may have several such changes.
	Observe(p *Partition)
	// Requested is called for each ISR that an AlterPartition request proposes.
	Requested(p *Partition, request *protocol.AlterPartitionRequestPartitionData)
	// Responded is called for the response to each such proposal.
	Responded(p *Partition, code protocol.Error)
}

// AppendObserver is a hook for checkers that is called with each batch that a leader has appended.
// The batch is valid only during the call, and lacks its base offset and leader epoch.
type AppendObserver func(p *Partition, base record.Offset, batch []byte)

func (p *Partition) observe() {
	if o := p.manager.options.Observer; o != nil {
		o.Observe(p)
	}
}

// PartitionEpoch returns the partition epoch as known to this broker.
func (p *Partition) PartitionEpoch() int32 { return p.isrState.partitionEpoch }

// PendingISR returns the replicas that this leader has asked to add to the ISR.
func (p *Partition) PendingISR() []int32 { return p.isrState.joining }
