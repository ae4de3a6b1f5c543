package iosched

import (
	"slices"
	"time"

	"barnabas/core/env"
	"barnabas/core/internal/ioclass"
	"barnabas/core/mutant"
	"barnabas/core/ordered"
	"barnabas/core/simhook"
	"barnabas/core/task"
)

const (
	// operationCost is the least that an operation counts for, which accounts for a limit on IOPS.
	operationCost = 32 << 10
	// smallCost is the size up to which a transfer takes about the idle latency. Smaller pieces would
	// waste IOPS.
	smallCost = 128 << 10
	// bulkCost is the size from which a sync or a commit shows the bandwidth rather than fixed costs.
	bulkCost = 1 << 20
	// syncsPerShare is how many syncs fit into a share, however much they flush. Concurrent syncs use
	// the same commit of the file system.
	syncsPerShare = 4

	// After quietTime without a commit, the target grows by quietFactor, which saves CPU time.
	quietTime, quietFactor = 100 * time.Millisecond, 4
)

// fullWeight is the weight of the classes that must keep up with the commits.
const fullWeight = 8

func weight(c ioclass.Class) int {
	switch c {
	case ioclass.Preallocation, ioclass.Writeback, ioclass.Checkpoint, ioclass.CatchUp:
		return fullWeight
	case ioclass.Follower, ioclass.Consumer:
		return fullWeight / 2
	case ioclass.Scrub:
		return 1
	}
	return fullWeight / 4
}

// Scheduler is the env.Disk of a data directory.
//
// Invariant: while an operation is queued, a piece is in the window and the timer is set.
type Scheduler struct {
	env.Disk
	host       env.Env
	windowSize int // the upper bound of a share

	lanes       [ioclass.NumClasses]lane // the lane of Commit has all urgent pieces, and no queue
	issued      []*piece                 // for Audit: all that the host is performing, in any order
	device      deviceModel
	inFlight    int   // the cost of all pieces on the device, including overdue ones
	transferred int64 // the cost of all completed pieces
	loadBytes   int64 // all that was written for appends, which sets the pace
	quietFrom   task.Instant
	drainedAt   task.Instant
	timer       task.Timer
	onTimer     func() // dispatch, bound once
	counts      [ioclass.NumClasses]ioclass.ClassCounts

	freeOperations []*operation
	freePieces     []*piece
}

// lane has the operations of one class.
type lane struct {
	queue    ordered.Queue[*operation] // with pieces left to start
	inFlight []*piece                  // oldest first, without the overdue ones
	occupied int                       // the sum of their occupancy

	writeBytes  int // of the writes that have not completed
	roomWaiters []*task.Pending[task.Done]
}

// New returns a scheduler for the environment's disk.
func New(e env.Env) *Scheduler {
	s := &Scheduler{Disk: e.Disk, host: e, windowSize: e.Knobs.Of(simhook.KnobIOWindow), drainedAt: e.Loop.Now()}
	s.device.bandwidth, s.onTimer = initialBandwidth, s.dispatch
	for c := range ioclass.NumClasses {
		s.counts[c].Class = c
	}
	return s
}

// Counts returns the use of the device.
func (s *Scheduler) Counts() ioclass.Counts {
	return ioclass.Counts{ByClass: slices.Clone(s.counts[:]), BytesPerSecond: s.device.bandwidth}
}

// BytesIn estimates what the device transfers in the given time.
func (s *Scheduler) BytesIn(d time.Duration) int64 { return s.device.bytesIn(d) }

// LowestSyncLatency estimates how long a synced write takes at best. It is 0 until that is known.
func (s *Scheduler) LowestSyncLatency() time.Duration { return s.device.lowestSyncLatency }

// AwaitRoom waits while the class has enough writes to keep the device busy. A writer calls it before
// it fills a buffer or takes a lock, which it would otherwise hold in the queue.
func (s *Scheduler) AwaitRoom(t *task.Task, c ioclass.Class) {
	for l := &s.lanes[c]; !s.hasRoom(l); {
		room := task.NewPending[task.Done](s.host.Loop)
		l.roomWaiters = append(l.roomWaiters, room)
		_, _ = room.Wait(t)
	}
}

func (s *Scheduler) hasRoom(l *lane) bool { return l.writeBytes < s.windowSize }

// target returns the latency that the window aims at.
func (s *Scheduler) target() time.Duration {
	if s.host.Loop.Now() >= s.quietFrom {
		return quietFactor * s.device.target()
	}
	return s.device.target()
}

// overdueTime returns the time after which a piece leaves the window, so that retries on a bad sector
// or a long sync do not block its class. A piece that merely waits in a long queue stays.
func (s *Scheduler) overdueTime() time.Duration {
	return max(100*time.Millisecond, 4*s.device.lastLatency)
}

// drainInterval returns how long the device may be busy before background I/O pauses until its pieces
// have completed. Otherwise a change of the idle latency could not be told from a queue.
func (s *Scheduler) drainInterval() time.Duration { return max(time.Second, 32*s.device.target()) }

// share returns the bytes that a background class may have in flight.
func (s *Scheduler) share(c ioclass.Class) int {
	own, total := weight(c), 0
	for other := ioclass.Commit + 1; other < ioclass.NumClasses; other++ {
		if l := &s.lanes[other]; other == c || l.occupied > 0 || l.queue.Len() > 0 {
			total += weight(other)
		}
	}
	window := int(min(s.device.bytesIn(s.target()), int64(s.windowSize)))
	// A class gets the bandwidth in proportion to its bytes in the device's queue, so its share grows
	// when commits fill that queue. Writeback has to write as much as they do, and to catch up.
	commits := s.lanes[ioclass.Commit].occupied
	besideCommits := commits * own / (4 * fullWeight)
	if own == fullWeight {
		besideCommits = commits + commits/2
	}
	return min(max(window*own/total, own*operationCost, besideCommits), s.windowSize)
}

// submit starts an operation, or queues it.
func (s *Scheduler) submit(o *operation) {
	l := &s.lanes[o.class.Base()]
	if o.kind.isWrite() {
		l.writeBytes += o.size
	}
	if mutant.On(mutant.IOUnscheduled) {
		o.class = o.class.UrgentIf(true)
	}
	switch {
	case o.isCached:
		s.start(o, nil, o.size, 0)
	case o.class.IsUrgent():
		s.start(o, &s.lanes[ioclass.Commit], o.size, o.cost(o.size))
	default:
		l.queue.Push(o)
		s.dispatch()
	}
}

// dispatch starts the pieces that fit into their shares.
func (s *Scheduler) dispatch() {
	now, overdue := s.host.Loop.Now(), s.overdueTime()
	for i := range s.lanes {
		for l := &s.lanes[i]; len(l.inFlight) > 0 && now.Sub(l.inFlight[0].startedAt) >= overdue; {
			l.remove(l.inFlight[0])
		}
	}
	hasQueue := false
	for c := ioclass.Commit + 1; c < ioclass.NumClasses; c++ {
		for s.lanes[c].queue.Len() > 0 && s.startNext(c) {
		}
		hasQueue = hasQueue || s.lanes[c].queue.Len() > 0
	}
	if !hasQueue {
		s.timer.Stop()
	} else if !s.timer.IsSet() {
		s.host.Probe.Hit(simhook.ProbeIOQueued)
		s.host.Loop.Arm(&s.timer, now.Add(overdue), s.onTimer)
	}
}

// startNext starts a piece of the first operation in a class's queue, and reports whether it did.
func (s *Scheduler) startNext(c ioclass.Class) bool {
	l, share, now := &s.lanes[c], s.share(c), s.host.Loop.Now()
	o := l.queue.First()
	size := o.nextPieceSize(share, l.queue.Len() == 1 && l.occupied == 0)
	needsIdleSample := now.Sub(max(s.drainedAt, s.device.idleSampledAt)) >= s.drainInterval()
	if needsIdleSample {
		if s.occupied() > s.lanes[ioclass.Commit].occupied {
			return false
		}
		s.drainedAt, size = now, min(size, smallCost/2)
	}
	occupancy := o.cost(size)
	if !o.kind.isTransfer() {
		occupancy = min(occupancy, share/syncsPerShare)
	}
	if l.occupied > 0 && l.occupied+occupancy/2 > share {
		return false
	}
	// The pieces of a write follow one another, so that a failure leaves no hole in the file. The next
	// one joins the queue when this one has completed.
	if o.kind.isWrite() || o.started+size == o.size {
		l.queue.Pop()
	}
	s.start(o, l, size, occupancy)
	return true
}

// occupied returns the occupancy of all lanes.
func (s *Scheduler) occupied() (sum int) {
	for i := range s.lanes {
		sum += s.lanes[i].occupied
	}
	return sum
}

// start passes the next size bytes of an operation to the host. The lane is nil if they need no device.
func (s *Scheduler) start(o *operation, l *lane, size, occupancy int) {
	p, now := s.newPiece(), s.host.Loop.Now()
	p.operation, p.from, p.size = o, o.started, size
	p.lane, p.occupancy, p.startedAt, p.transferredBefore = l, occupancy, now, s.transferred
	if l != nil {
		s.inFlight += o.cost(size)
		p.isAlone = s.inFlight <= smallCost
		l.inFlight, l.occupied = append(l.inFlight, p), l.occupied+occupancy
		if o.class == ioclass.Commit {
			s.quietFrom = now.Add(quietTime)
		}
	}
	o.started, o.piecesInFlight, o.lastStartedAt = o.started+size, o.piecesInFlight+1, now
	s.addIssued(p)
	p.issue()
}

func (l *lane) remove(p *piece) {
	i := slices.Index(l.inFlight, p)
	l.inFlight, l.occupied, p.lane = slices.Delete(l.inFlight, i, i+1), l.occupied-p.occupancy, nil
}

// observe updates the device model with a piece that has transferred the given bytes.
func (s *Scheduler) observe(p *piece, bytes int) {
	o, now := p.operation, s.host.Loop.Now()
	s.transferred += int64(o.cost(bytes))
	latency, beside := now.Sub(p.startedAt), s.transferred-p.transferredBefore
	if o.kind.isTransfer() {
		s.device.lastLatency = latency
	}
	if p.isAlone && o.kind.isTransfer() {
		s.device.observeIdle(now, latency)
		if m := &s.device; o.kind == writeSync && (m.lowestSyncLatency == 0 || m.idleLatency < m.lowestSyncLatency) {
			m.lowestSyncLatency = m.idleLatency
		}
	}
	isBackgroundTransfer := o.kind.isTransfer() && !o.class.IsUrgent()
	isBulk := o.cost(bytes) >= smallCost && beside >= bulkCost
	if isBackgroundTransfer || isBulk {
		s.device.observeLoad(now, latency, s.target(), beside)
	}
}

// account counts a completed operation, and wakes the writers that it has made room for.
func (s *Scheduler) account(o *operation) {
	l, counts := &s.lanes[o.class.Base()], &s.counts[o.class.Base()]
	bytes := int64(o.validBytes)
	if o.kind.isRead() {
		bytes = o.deviceBytes
	}
	if bytes > 0 || !o.kind.isRead() {
		counts.Operations++
		counts.Bytes += bytes
		counts.Waited += o.lastStartedAt.Sub(o.submittedAt)
	}
	if o.kind.isWrite() && (o.class.Base() == ioclass.Commit || o.class.Base() == ioclass.CatchUp) {
		s.loadBytes += bytes
	}
	if o.kind.isWrite() {
		l.writeBytes -= o.size
	}
	if s.hasRoom(l) {
		for _, room := range l.roomWaiters {
			room.Complete(task.Done{}, nil)
		}
		l.roomWaiters = l.roomWaiters[:0]
	}
}
