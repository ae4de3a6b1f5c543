package demo

import (
	"sync"

	"barnabas/cmd/internal/console"
)

// ledgerOrders is how many of the newest orders the ledger keeps, and so how many are verified.
const ledgerOrders = 30_000

// ledger records what the clients have seen of each order. Orders are numbered from 0.
type ledger struct {
	mu     sync.Mutex
	first  int64 // the number of orders[0]
	orders []orderState
	counts console.DemoCounts
}

type orderState struct {
	placement
	isAcknowledged, isConsumed, isVerified, isLost bool
}

// placement is where an order was stored.
type placement struct {
	number    int64
	partition int32
	offset    int64
}

// Counts returns the current totals.
func (l *ledger) Counts() console.DemoCounts {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.counts
}

// add returns the number of a new order, which awaits its acknowledgment.
func (l *ledger) add() int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.orders) == ledgerOrders {
		l.first, l.orders = l.first+1, l.orders[1:]
	}
	l.orders = append(l.orders, orderState{})
	l.counts.Waiting++
	return l.first + int64(len(l.orders)) - 1
}

// order returns the state of an order, or a throwaway one if the ledger does not have it.
func (l *ledger) order(number int64) *orderState {
	if i := number - l.first; i >= 0 && i < int64(len(l.orders)) {
		return &l.orders[i]
	}
	return &orderState{}
}

// complete records the result of producing an order.
func (l *ledger) complete(p placement, isAcknowledged bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.counts.Waiting--; !isAcknowledged {
		return
	}
	o := l.order(p.number)
	o.placement, o.isAcknowledged = p, true
	if l.counts.Acknowledged++; o.isConsumed { // the consumer was faster than the response
		l.counts.Consumed++
	}
}

// consume counts an order once, however often rebalances redeliver it.
func (l *ledger) consume(number int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	o := l.order(number)
	if o.isAcknowledged && !o.isConsumed {
		l.counts.Consumed++
	}
	o.isConsumed = true
}

// expected returns the acknowledged orders of a partition that are not known to be lost.
func (l *ledger) expected(partition int32) (all []placement) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, o := range l.orders {
		if o.isAcknowledged && !o.isLost && o.partition == partition {
			all = append(all, o.placement)
		}
	}
	return all
}

// compare checks the expected orders against a complete read of their partition up to end. found has
// the number of the intact order at each offset. Later offsets are left for the next read, because
// the high watermark of a new leader may lag; if the log was truncated, other orders will fill them.
func (l *ledger) compare(expected []placement, found map[int64]int64, end int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, p := range expected {
		o := l.order(p.number)
		switch number, exists := found[p.offset]; {
		case p.offset >= end || !o.isAcknowledged:
		case !exists || number != p.number:
			if o.isVerified {
				l.counts.Verified--
			}
			o.isLost = true
			l.counts.Lost++
		case !o.isVerified:
			o.isVerified = true
			l.counts.Verified++
		}
	}
}
