package replica

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/core/event"
	"barnabas/core/task"
)

// changeLog collects partition changes and logs them in batches: one line per role and one for ISR
// changes, regardless of the number of partitions. A startup or a broker failure changes thousands
// at once.
type changeLog struct {
	manager    *Manager
	changed    []*Partition
	removed    changeLine // partitions reassigned to other brokers
	restarted  changeLine // followers that bootstrapped from the object store
	lastFlush  task.Instant
	hasFlushed bool
}

// unloggedChange holds a partition's changes that have not been logged yet.
type unloggedChange struct {
	listed      bool
	roleChanged bool    // the leader or leader epoch changed
	previousISR []int32 // the ISR before the change, or nil if it is unchanged
}

// A line names at most maxPartitionsPerLine partitions and counts the rest. A change is logged
// after changeLogDelay, so that related changes share a line, and flushes are at least
// changeLogInterval apart.
const (
	maxPartitionsPerLine = 5
	changeLogDelay       = 200 * time.Millisecond
	changeLogInterval    = 5 * time.Second
)

// add queues the partition for logging and returns its pending changes.
func (n *changeLog) add(p *Partition) *unloggedChange {
	if p.unlogged.listed {
		return &p.unlogged
	}
	p.unlogged.listed = true
	n.scheduleFlush()
	n.changed = append(n.changed, p)
	return &p.unlogged
}

// scheduleFlush schedules a flush unless one is already pending.
func (n *changeLog) scheduleFlush() {
	if len(n.changed)+len(n.removed.partitions)+len(n.restarted.partitions) > 0 {
		return
	}
	at := n.manager.after(changeLogDelay)
	if n.hasFlushed {
		at = max(at, n.lastFlush.Add(changeLogInterval))
	}
	n.manager.env.Loop.At(at, n.flush)
}

// addRemoved records that a partition was reassigned to other brokers.
func (n *changeLog) addRemoved(p *Partition, replicas []int32) {
	n.scheduleFlush()
	n.removed.add(p, "replicas %d", replicas)
}

// addBootstrapped records that a follower has restarted its log from the object store.
func (n *changeLog) addBootstrapped(p *Partition) {
	n.scheduleFlush()
	n.restarted.add(p, "local start offset %d", p.Log.LocalStart())
}

// logRoleChange queues a log entry for the partition's new role.
func (p *Partition) logRoleChange() {
	p.manager.changeLog.add(p).roleChanged = true
	if talk := p.manager.env.Log; event.ReplicaRoleChanged.Enabled(talk) {
		event.ReplicaRoleChanged.Logf(talk, "%s has leader %d in epoch %d; the log ends at offset %d, and the high watermark is %d",
			p.Log.Name, p.leader, p.epoch, p.Log.End(), p.highWatermark)
	}
}

// logISRChange queues a log entry if the ISR has changed.
func (p *Partition) logISRChange(before []int32) {
	if before == nil || slices.Equal(before, p.isr) {
		return
	}
	if u := p.manager.changeLog.add(p); u.previousISR == nil {
		u.previousISR = before
	}
}

// flush logs the pending changes.
func (n *changeLog) flush() {
	n.hasFlushed, n.lastFlush = true, n.manager.env.Loop.Now()
	var leads, follows, leaderless, inSync changeLine
	for i, p := range n.changed {
		u := p.unlogged
		n.changed[i], p.unlogged = nil, unloggedChange{}
		if n.manager.byNumber.At(p.Log.Number) != p {
			continue // dropped in the meantime
		}
		switch {
		case !u.roleChanged:
		case p.role == roleLeader:
			leads.add(p, "epoch %d", p.epoch)
		case p.role == roleFollower:
			follows.add(p, "leader %d, epoch %d", p.leader, p.epoch)
		default:
			leaderless.add(p, "epoch %d", p.epoch)
		}
		if p.role == roleLeader && u.previousISR != nil && !slices.Equal(u.previousISR, p.isr) {
			inSync.add(p, "%d, was %d", p.isr, u.previousISR)
		}
	}
	n.changed = n.changed[:0]
	talk := n.manager.env.Log
	event.ReplicaLeading.Logf(leads.sink(talk), "partitions now led by this broker")
	event.ReplicaFollowing.Logf(follows.sink(talk), "partitions now followed by this broker")
	event.ReplicaLeaderless.Logf(leaderless.sink(talk), "partitions without a leader")
	event.ReplicaISRChanged.Logf(inSync.sink(talk), "partitions with a changed ISR")
	event.ReplicaRemoved.Logf(n.removed.sink(talk), "partitions reassigned and deleted from this broker")
	event.ReplicaBootstrapped.Logf(n.restarted.sink(talk), "partitions bootstrapped from the object store")
	n.removed, n.restarted = changeLine{}, changeLine{}
}

// changeLine lists the partitions with one kind of change.
type changeLine struct {
	names      []string
	partitions []string // the names with details
	omitted    int
}

func (l *changeLine) add(p *Partition, format string, values ...any) {
	if len(l.partitions) == maxPartitionsPerLine {
		l.omitted++
		return
	}
	l.names = append(l.names, p.Log.Name)
	l.partitions = append(l.partitions, p.Log.Name+" ("+fmt.Sprintf(format, values...)+")")
}

// sink returns a sink that appends the partitions to a line, or nil if there are none.
func (l *changeLine) sink(to event.Logger) event.Logger {
	if len(l.partitions) == 0 {
		return nil
	}
	return event.Handler(func(entry event.Entry) {
		entry.Text += ": " + strings.Join(l.partitions, ", ")
		if l.omitted > 0 {
			entry.Text += fmt.Sprintf(" and %d more", l.omitted)
		}
		entry.Add("count", len(l.names)+l.omitted).Add("partitions", strings.Join(l.names, ",")).Forward(to)
	})
}
