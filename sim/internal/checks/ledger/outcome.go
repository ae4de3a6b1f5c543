package ledger

import (
	"time"

	"barnabas/sim/internal/generate/planinfo"
	"barnabas/sim/plan"
)

// This file records what becomes of each planned batch. A batch has its row before the run
// begins, so a producer that stalls or gives up cannot hide it.

// Outcome is one planned batch. A time of 0 means never.
type Outcome struct {
	Client    uint64
	Partition Partition
	Records   int
	Acks      int16

	Due, Acked, Consumed time.Duration
	Replayed             time.Duration // when a backlog reader received the batch
	Offset               int64         // as acknowledged
	Epoch                int32         // the leader epoch of that offset, or -1 if it is unknown
	IsInFinalRead        bool
}

// Outcomes has the rows of a run.
type Outcomes struct {
	Rows []*Outcome

	now     func() time.Duration
	epochAt EpochFunc
	bySend  map[sendKey]*Outcome
	byValue map[Value]*Outcome // by the first record
}

// EpochFunc returns the leader epoch of an offset on the broker at the address, or -1.
type EpochFunc func(address string, p Partition, offset int64) int32

// sendKey includes the IDs, because the producers of a plan may share a slice of sends.
type sendKey struct {
	client, producer uint64
	send             *plan.Send
}

// NewOutcomes returns a row for each send of the plan's producers that is due before the producers stop.
func NewOutcomes(p *plan.Plan, now func() time.Duration, epochAt EpochFunc) *Outcomes {
	t := &Outcomes{now: now, epochAt: epochAt, bySend: make(map[sendKey]*Outcome), byValue: make(map[Value]*Outcome)}
	for _, c := range p.Clients {
		for _, producer := range c.Producers {
			for i, send := range producer.Sends {
				if send.At >= p.Virtual {
					continue
				}
				row := &Outcome{
					Client: c.ID, Partition: Partition{Topic: producer.Topic, Index: planinfo.PartitionOf(p, &producer)},
					Records: int(send.Records), Acks: producer.Acks, Due: send.At, Offset: -1, Epoch: -1,
				}
				t.Rows = append(t.Rows, row)
				t.bySend[sendKey{c.ID, producer.ID, &producer.Sends[i]}] = row
			}
		}
	}
	return t
}

// OutcomeRecorder passes one client's events to a table. Without a table, it does nothing.
type OutcomeRecorder struct {
	Table         *Outcomes
	Client        uint64
	IsFinalReader bool
}

// Built records the first value of the batch that a producer has built for a send.
func (r OutcomeRecorder) Built(producer uint64, send *plan.Send, first Value) {
	if r.Table != nil {
		r.Table.byValue[first] = r.Table.bySend[sendKey{r.Client, producer, send}]
	}
}

// Acked records that the broker at the address has acknowledged a batch.
func (r OutcomeRecorder) Acked(first Value, address string, offset int64) {
	if r.Table == nil {
		return
	}
	if row := r.Table.byValue[first]; row != nil {
		row.Acked, row.Offset, row.Epoch = r.Table.now(), offset, r.Table.epochAt(address, row.Partition, offset)
	}
}

// Read records that a consumer has received a record.
func (r OutcomeRecorder) Read(value []byte) {
	if r.Table == nil {
		return
	}
	v, isValid := Decode(value)
	switch row := r.Table.byValue[v]; {
	case !isValid || row == nil:
	case r.IsFinalReader:
		row.IsInFinalRead = true
	case row.Consumed == 0:
		row.Consumed = r.Table.now()
	}
}
