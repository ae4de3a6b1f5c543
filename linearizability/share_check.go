package linearizability

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// ShareFinding is an anomaly in a ShareHistory.
type ShareFinding struct {
	Anomaly   Anomaly
	Partition string
	Offset    int64
	Detail    string
	Events    []int // indexes of the events that prove it
}

// ShareChecker checks a ShareHistory, which may still be growing.
type ShareChecker struct {
	history    *ShareHistory
	next       int // index of the event that is being checked, or of the first unchecked one
	partitions map[string]*sharePartition
	sessions   map[uint32]*shareSession
	commits    map[int64]bool // transactions whose commit was requested
	found      []ShareFinding
}

type sharePartition struct {
	firstOffset   int64 // the group must process every record from this offset on; -1 if unknown
	records       map[int64]*shareRecord
	lostResponses int
}

type shareSession struct {
	closed bool
	// deliveries of records that this session seemed to hold; each is an anomaly if the session
	// turns out to have been open at the time
	conflicts []lockConflict
}

type lockConflict struct {
	at      int64
	finding ShareFinding
}

type shareRecord struct {
	deliveries []*delivery
	finished   *delivery // the delivery whose acceptance or rejection was confirmed, or nil
	// an acceptance or rejection was sent, and may have taken effect
	maybeFinished bool
}

// delivery is a ShareAcquire event, and what the member did with the record.
type delivery struct {
	ShareEvent
	index       int   // of the event
	lockedSince int64 // the lock was acquired or renewed no earlier than this
	held        bool  // the member has not acknowledged the record, or has renewed its lock
	pendingAck  int   // index of the ShareAck event that has no result yet, or -1
	confirmed   int   // index of the last ShareAckOK event, or -1
}

// NewShareChecker returns a checker that has not checked any event of h yet.
func NewShareChecker(h *ShareHistory) *ShareChecker {
	return &ShareChecker{
		history:    h,
		partitions: make(map[string]*sharePartition),
		sessions:   make(map[uint32]*shareSession),
		commits:    make(map[int64]bool),
	}
}

// Check checks the events that were added since the previous call, and returns their anomalies.
func (c *ShareChecker) Check() []ShareFinding {
	for c.found = nil; c.next < len(c.history.Events); c.next++ {
		switch e := &c.history.Events[c.next]; e.Kind {
		case ShareReset:
			c.partitions[e.Partition] = &sharePartition{firstOffset: e.Offset, records: make(map[int64]*shareRecord)}
		case ShareCommit:
			c.commits[e.Transaction] = true
		case ShareAcquire:
			c.acquire(e)
		case ShareAck:
			c.acknowledge(e)
		case ShareAckOK, ShareAckFailed:
			c.applyAckResult(e)
		case ShareAlive:
			c.confirmConflicts(e)
		case ShareClose:
			c.session(e.Session).closed = true
		case ShareNoResponse:
			c.partition(e.Partition).lostResponses++
		case ShareDrained:
			c.checkDrained(e)
		case ShareLoss:
			c.forgetSince(e)
		}
	}
	return c.found
}

func (c *ShareChecker) partition(name string) *sharePartition {
	if c.partitions[name] == nil {
		c.partitions[name] = &sharePartition{firstOffset: -1, records: make(map[int64]*shareRecord)}
	}
	return c.partitions[name]
}

func (c *ShareChecker) session(number uint32) *shareSession {
	if c.sessions[number] == nil {
		c.sessions[number] = &shareSession{}
	}
	return c.sessions[number]
}

// acquire checks a delivery against the record's earlier deliveries, and adds it to them.
func (c *ShareChecker) acquire(e *ShareEvent) {
	p := c.partition(e.Partition)
	if p.firstOffset < 0 || e.Offset < p.firstOffset {
		p.firstOffset = e.Offset
	}
	r := p.records[e.Offset]
	if r == nil {
		r = &shareRecord{}
		p.records[e.Offset] = r
	}
	report := func(a Anomaly, proof []int, format string, arguments ...any) {
		c.found = append(c.found, c.deliveryFinding(a, proof, format, arguments...))
	}
	if c.history.ReadCommitted && e.Transaction != NoTransaction && !c.commits[e.Transaction] {
		report(GivenUncommitted, nil, "the group is read_committed, but no commit of transaction %d was requested", e.Transaction)
	}
	if d := r.finished; d != nil && !d.succeeds(e) && (e.Call >= c.timeOf(d.confirmed) || d.sameLeader(e) && e.Count > d.Count) {
		report(DoneAgain, []int{d.index, d.confirmed}, "already acknowledged at %v", time.Duration(c.timeOf(d.confirmed)))
	}
	if e.Count > c.history.DeliveryLimit {
		report(TriedTooOften, nil, "the delivery limit is %d", c.history.DeliveryLimit)
	}
	for _, d := range r.deliveries {
		switch {
		case !d.sameLeader(e):
		case e.Count == d.Count, e.Count < d.Count && e.Call >= d.Time:
			report(CountFell, []int{d.index}, "the same leader reported delivery count %d earlier", d.Count)
		case e.Count > d.Count && c.isLocked(d, e):
			holder := c.session(d.Session)
			holder.conflicts = append(holder.conflicts, lockConflict{e.Time, c.deliveryFinding(TwoHolders, []int{d.index},
				"still locked by session %d, which acquired it at %v", d.Session, time.Duration(d.Time))})
		}
	}
	r.deliveries = append(r.deliveries, &delivery{
		ShareEvent: *e, index: c.next, lockedSince: e.Call, held: true, pendingAck: -1, confirmed: -1,
	})
}

// deliveryFinding returns a finding about the current ShareAcquire event.
func (c *ShareChecker) deliveryFinding(a Anomaly, proof []int, format string, arguments ...any) ShareFinding {
	e := &c.history.Events[c.next]
	detail := fmt.Sprintf("offset %d, delivery %d: ", e.Offset, e.Count) + fmt.Sprintf(format, arguments...)
	return ShareFinding{a, e.Partition, e.Offset, detail, append(proof, c.next)}
}

func (c *ShareChecker) timeOf(event int) int64 { return c.history.Events[event].Time }

func (d *delivery) sameLeader(e *ShareEvent) bool { return e.Epoch >= 0 && e.Epoch == d.Epoch }

// succeeds reports whether e comes from a leader that the one of d has deposed. Until it learns of
// that, it delivers records from the state that it has.
func (d *delivery) succeeds(e *ShareEvent) bool { return e.Epoch >= 0 && e.Epoch < d.Epoch }

// isLocked reports whether the member of d still had its lock during the later delivery e, provided
// that its session was open. A renewal applies only to fetches that were sent after its
// confirmation, because a broker also confirms the renewal of a record that is already finished.
func (c *ShareChecker) isLocked(d *delivery, e *ShareEvent) bool {
	return d.held && !c.session(d.Session).closed && e.Time-d.lockedSince < int64(c.history.LockDuration) &&
		(d.confirmed < 0 || e.Call >= c.timeOf(d.confirmed))
}

// confirmConflicts reports the lock conflicts during which the session is now known to have been
// open.
func (c *ShareChecker) confirmConflicts(e *ShareEvent) {
	s := c.session(e.Session)
	for ; len(s.conflicts) > 0 && s.conflicts[0].at <= e.Call; s.conflicts = s.conflicts[1:] {
		f := s.conflicts[0].finding
		f.Events = append(f.Events, c.next)
		c.found = append(c.found, f)
	}
}

// lastDelivery returns the last delivery of the event's record to its session. There is none after
// a reset or a loss.
func (c *ShareChecker) lastDelivery(e *ShareEvent) (*shareRecord, *delivery) {
	if r := c.partition(e.Partition).records[e.Offset]; r != nil {
		for _, d := range slices.Backward(r.deliveries) {
			if d.Session == e.Session {
				return r, d
			}
		}
	}
	return nil, nil
}

func (c *ShareChecker) acknowledge(e *ShareEvent) {
	if r, d := c.lastDelivery(e); d != nil {
		d.held, d.pendingAck = false, c.next
		r.maybeFinished = r.maybeFinished || e.Ack.isFinal()
	}
}

func (c *ShareChecker) applyAckResult(e *ShareEvent) {
	r, d := c.lastDelivery(e)
	if d == nil || d.pendingAck < 0 {
		return
	}
	ack := &c.history.Events[d.pendingAck]
	d.pendingAck = -1
	switch {
	case e.Kind == ShareAckFailed:
		if len(r.deliveries) == 1 { // otherwise another member's acknowledgement may have taken effect
			r.maybeFinished = false
		}
	case ack.Ack.isFinal():
		r.finished, d.confirmed = d, c.next
	case ack.Ack == Renew:
		d.held, d.lockedSince, d.confirmed = true, ack.Time, c.next
	}
}

// DetectsLoss reports whether a record of the partition that was never delivered would be reported
// as lost. It would not once lost responses can account for all its delivery attempts.
func (c *ShareChecker) DetectsLoss(partition string) bool {
	p := c.partition(partition)
	return p.firstOffset >= 0 && p.lostResponses < int(c.history.DeliveryLimit)
}

// checkDrained reports the first of the event's records that was never accepted or rejected. It
// ignores records that may have reached the delivery limit, counting each lost response as a
// possible delivery.
func (c *ShareChecker) checkDrained(e *ShareEvent) {
	if !c.DetectsLoss(e.Partition) {
		return
	}
	p := c.partition(e.Partition)
	attemptsLeft := int(c.history.DeliveryLimit) - p.lostResponses
	for offset := max(e.Offset, p.firstOffset); offset < e.Offset+int64(e.Count); offset++ {
		var proof []int
		if r := p.records[offset]; r != nil {
			exhausted := slices.ContainsFunc(r.deliveries, func(d *delivery) bool { return int(d.Count) >= attemptsLeft })
			if r.finished != nil || r.maybeFinished || exhausted {
				continue
			}
			for _, d := range r.deliveries {
				proof = append(proof, d.index)
			}
		}
		detail := fmt.Sprintf("the share group has passed offset %d, which was never processed: %s",
			offset, c.DescribeRecord(e.Partition, offset))
		c.found = append(c.found, ShareFinding{QueueLost, e.Partition, offset, detail, append(proof, c.next)})
		return
	}
}

// forgetSince forgets the records that were delivered or acknowledged in the time span of a loss.
// Each may or may not be delivered again, and its offset may now hold another record.
func (c *ShareChecker) forgetSince(e *ShareEvent) {
	isRecent := func(d *delivery) bool {
		return c.timeOf(max(d.index, d.pendingAck, d.confirmed)) >= e.Call
	}
	for _, r := range c.partition(e.Partition).records {
		if slices.ContainsFunc(r.deliveries, isRecent) {
			*r = shareRecord{maybeFinished: true}
		}
	}
}

// DescribeRecord describes the deliveries of a record in the events that have been checked.
func (c *ShareChecker) DescribeRecord(partition string, offset int64) string {
	p := c.partition(partition)
	if p.records[offset] == nil {
		return "the record was never delivered"
	}
	var b strings.Builder
	for _, d := range p.records[offset].deliveries {
		fmt.Fprintf(&b, "delivered at %v with delivery count %d in leader epoch %d; ", time.Duration(d.Time), d.Count, d.Epoch)
	}
	return b.String() + fmt.Sprintf("%d responses were lost", p.lostResponses)
}
