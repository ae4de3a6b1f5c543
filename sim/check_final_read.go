package sim

import (
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/client"
	"barnabas/sim/ledger"
	"barnabas/sim/plan"
)

// auditTime is how long reading everything once more may take, on the slowest disk with the smallest fetches.
const auditTime = 5 * time.Minute

// audit starts the client that reads every partition once more from its start.
func (w *world) audit() {
	w.ledger.ReadAgain()
	o := w.clientOptions(auditorID, 18)
	o.Lives = make(map[ledger.Partition]protocol.UUID)
	for i, partition := range w.ledger.Partitions() {
		if id, ok := w.ledger.Topic(partition); ok {
			o.Lives[partition] = id
		}
		o.Consumers = append(o.Consumers, client.ConsumerPlan{
			Consumer:  plan.Consumer{ID: uint64(i), Topic: partition.Topic, WaitMax: 200 * time.Millisecond, BytesMin: 1, BytesMax: 1 << 20},
			Partition: partition, LookUps: 8, Spots: 8,
		})
	}
	w.auditor = w.startClient(o)
}

// unaudited says what the auditor has not read yet, or nothing.
func (w *world) unaudited() string {
	if why := w.unfinishedKeyed(); why != "" {
		return why
	}
	if why := w.unfinishedSolos(); why != "" {
		return why
	}
	if why := w.unreadTransactions(); why != "" {
		return why
	}
	for _, consumer := range w.auditor.Consumers {
		if !consumer.LookedUp() {
			return "auditor of " + consumer.Partition().String() + " has not looked up all offsets by time, or not fetched from all spots"
		}
		if w.options.LedgerOff && consumer.AtEnd() {
			continue // nobody knows better
		}
		if why := w.behind(consumer, "auditor"); why != "" {
			return why
		}
	}
	return ""
}

// judgeEnd judges what was read at the end.
func (w *world) judgeEnd() {
	type row struct{ from, to int64 }
	rows := make(map[ledger.Partition]row)
	for _, c := range w.auditor.Consumers {
		rows[c.Partition()] = row{c.From(), c.Position()}
		if c.AtEnd() {
			w.witness.Ends(c.Reader())
		}
	}
	w.ledger.Finish(func(p ledger.Partition) (from, to int64) { return rows[p].from, rows[p].to })
	if w.cluster != nil {
		w.cluster.judgeImages()
	}
	for _, b := range w.brokers {
		b.before = b.readDisk()
		b.judgeDisk()
	}
}
