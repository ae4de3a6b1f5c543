//go:build unix

package main

import (
	"fmt"
	"sync"
)

// outcome is what a producer knows about the end of a transaction.
type outcome uint8

const (
	aborted   outcome = iota // no commit was requested
	inDoubt                  // a commit was requested and not confirmed
	committed                // the commit was confirmed
)

const noTransaction = -1

// sent is what a producer knows about a record.
type sent struct {
	offset       int64 // valid if acknowledged
	transaction  int32 // index into outcomes, or noTransaction
	partition    int16
	acknowledged bool
}

// producerHistory is everything that one producer did in a round.
type producerHistory struct {
	mu           sync.Mutex
	records      []sent // by sequence number
	outcomes     []outcome
	acknowledged totals // records and bytes only
}

// history records what each producer did in a round, indexed by producer.
type history []*producerHistory

// send registers a record before it is produced and returns its sequence number.
func (h *producerHistory) send(partition int, transaction int32) uint32 {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.records = append(h.records, sent{transaction: transaction, partition: int16(partition)})
	return uint32(len(h.records) - 1)
}

func (h *producerHistory) acknowledge(sequence uint32, offset int64, bytes int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.records[sequence].acknowledged, h.records[sequence].offset = true, offset
	h.acknowledged.add(totals{records: 1, bytes: int64(bytes)})
}

// begin registers a transaction, which counts as aborted until setOutcome is called.
func (h *producerHistory) begin() int32 {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.outcomes = append(h.outcomes, aborted)
	return int32(len(h.outcomes) - 1)
}

func (h *producerHistory) setOutcome(transaction int32, o outcome) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.outcomes[transaction] = o
}

// totals counts acknowledged records, their uncompressed bytes, and transactions.
type totals struct{ records, bytes, commits, aborts, inDoubt int64 }

func (t *totals) add(o totals) {
	*t = totals{t.records + o.records, t.bytes + o.bytes, t.commits + o.commits, t.aborts + o.aborts, t.inDoubt + o.inDoubt}
}

func (t totals) String() string {
	return fmt.Sprintf("%d records, %s, %d commits, %d aborts, %d in doubt",
		t.records, mib(t.bytes), t.commits, t.aborts, t.inDoubt)
}

func (h history) totals() (t totals) {
	for _, p := range h {
		p.mu.Lock()
		t.add(p.acknowledged)
		for _, o := range p.outcomes {
			switch o {
			case committed:
				t.commits++
			case aborted:
				t.aborts++
			case inDoubt:
				t.inDoubt++
			}
		}
		p.mu.Unlock()
	}
	return t
}
