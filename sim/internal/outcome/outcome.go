// Package outcome records what becomes of each planned batch. A batch has its row before the run
// begins, so a producer that stalls or gives up cannot hide it.
package outcome

import (
	"time"

	"barnabas/sim/internal/planinfo"
	"barnabas/sim/ledger"
	"barnabas/sim/plan"
)

// Row is one planned batch. A time of 0 means never.
type Row struct {
	Client    uint64
	Partition ledger.Partition
	Records   int
	Acks      int16

	Due, Acked, Consumed time.Duration
	Replayed             time.Duration // when a backlog reader received the batch
	Offset               int64         // as acknowledged
	Epoch                int32         // the leader epoch of that offset, or -1 if it is unknown
	IsInFinalRead        bool
}

// Table has the rows of a run.
type Table struct {
	Rows []*Row

	now     func() time.Duration
	epochAt EpochFunc
	bySend  map[sendKey]*Row
	byValue map[ledger.Value]*Row // by the first record
}

// EpochFunc returns the leader epoch of an offset on the broker at the address, or -1.
type EpochFunc func(address string, p ledger.Partition, offset int64) int32

// sendKey includes the IDs, because the producers of a plan may share a slice of sends.
type sendKey struct {
	client, producer uint64
	send             *plan.Send
}

// NewTable returns a row for each send of the plan's producers that is due before the producers stop.
func NewTable(p *plan.Plan, now func() time.Duration, epochAt EpochFunc) *Table {
	t := &Table{now: now, epochAt: epochAt, bySend: make(map[sendKey]*Row), byValue: make(map[ledger.Value]*Row)}
	for _, c := range p.Clients {
		for _, producer := range c.Producers {
			for i, send := range producer.Sends {
				if send.At >= p.Virtual {
					continue
				}
				row := &Row{
					Client: c.ID, Partition: ledger.Partition{Topic: producer.Topic, Index: planinfo.PartitionOf(p, &producer)},
					Records: int(send.Records), Acks: producer.Acks, Due: send.At, Offset: -1, Epoch: -1,
				}
				t.Rows = append(t.Rows, row)
				t.bySend[sendKey{c.ID, producer.ID, &producer.Sends[i]}] = row
			}
		}
	}
	return t
}

// Recorder passes one client's events to a table. Without a table, it does nothing.
type Recorder struct {
	Table         *Table
	Client        uint64
	IsFinalReader bool
}

// Built records the first value of the batch that a producer has built for a send.
func (r Recorder) Built(producer uint64, send *plan.Send, first ledger.Value) {
	if r.Table != nil {
		r.Table.byValue[first] = r.Table.bySend[sendKey{r.Client, producer, send}]
	}
}

// Acked records that the broker at the address has acknowledged a batch.
func (r Recorder) Acked(first ledger.Value, address string, offset int64) {
	if r.Table == nil {
		return
	}
	if row := r.Table.byValue[first]; row != nil {
		row.Acked, row.Offset, row.Epoch = r.Table.now(), offset, r.Table.epochAt(address, row.Partition, offset)
	}
}

// Read records that a consumer has received a record.
func (r Recorder) Read(value []byte) {
	if r.Table == nil {
		return
	}
	v, isValid := ledger.Decode(value)
	switch row := r.Table.byValue[v]; {
	case !isValid || row == nil:
	case r.IsFinalReader:
		row.IsInFinalRead = true
	case row.Consumed == 0:
		row.Consumed = r.Table.now()
	}
}
