package load

import "time"

// link measures the FIFO queue from one node to another.
type link struct {
	busy, busyUntil time.Duration
	messages        int
	queued          time.Duration // the sum of the messages' waits for their first byte
	weightedDelay   float64       // the sum of their waits for their last byte, times their transfer times
}

// after returns the link once it has got a message that occupies it for the given time.
func (l link) after(now, transfer time.Duration) link {
	queued := max(0, l.busyUntil-now)
	l.busy, l.busyUntil = l.busy+transfer, now+queued+transfer
	l.messages, l.queued = l.messages+1, l.queued+queued
	l.weightedDelay += float64(float64(queued+transfer) * float64(transfer)) // the conversion prevents a fused operation
	return l
}

// exchangeTime returns the mean time that bandwidth adds to records on their way from one node to another,
// and to the small message that returns. Records are more likely to be in a large message, so they get the
// mean over the bytes.
func (m *meter) exchangeTime(from, to int) time.Duration {
	forth, back := m.links[[2]int{from, to}], m.links[[2]int{to, from}]
	return time.Duration(forth.weightedDelay/float64(max(forth.busy, 1))) + back.queued/time.Duration(max(back.messages, 1))
}
