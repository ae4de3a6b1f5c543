package replica

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/core/task"
)

// changeLog is which partitions changed here and were not spoken of yet. They are, a little later: in a line for what this broker
// is to them then, and one for their replicas in sync, however many there are. A start, or the end of another broker,
// changes thousands at once.
type changeLog struct {
	manager    *Manager
	changed    []*Partition
	removed    changeLine   // partitions that were moved to other brokers
	lastFlush  task.Instant // when there were some last
	hasFlushed bool
}

// unloggedChange is what is to be said of a partition.
type unloggedChange struct {
	listed      bool
	roleChanged bool    // it has another leader, or epoch
	previousISR []int32 // the replicas in sync that were spoken of last; nil: they did not change
}

// maxPartitionsPerLine are named in a line, and the others counted. After a change it takes changeLogDelay until it is said, so that what
// happens together is said together, and from then on changeLogInterval.
const (
	maxPartitionsPerLine = 5
	changeLogDelay       = 200 * time.Millisecond
	changeLogInterval    = 5 * time.Second
)

// add notes a change of the partition.
func (n *changeLog) add(p *Partition) *unloggedChange {
	if p.unlogged.listed {
		return &p.unlogged
	}
	p.unlogged.listed = true
	n.scheduleFlush()
	n.changed = append(n.changed, p)
	return &p.unlogged
}

// scheduleFlush has it said soon what changes from now on.
func (n *changeLog) scheduleFlush() {
	if len(n.changed)+len(n.removed.partitions) > 0 {
		return
	}
	at := n.manager.after(changeLogDelay)
	if n.hasFlushed {
		at = max(at, n.lastFlush.Add(changeLogInterval))
	}
	n.manager.env.Loop.At(at, n.flush)
}

// addRemoved notes that a partition is on other brokers now.
func (n *changeLog) addRemoved(p *Partition, replicas []int32) {
	n.scheduleFlush()
	n.removed.add(p, "on %d", replicas)
}

// logRoleChange has it said what this broker is to the partition now.
func (p *Partition) logRoleChange() { p.manager.changeLog.add(p).roleChanged = true }

// logISRChange has it said which replicas are in sync now, if these are others.
func (p *Partition) logISRChange(before []int32) {
	if before == nil || slices.Equal(before, p.isr) {
		return
	}
	if u := p.manager.changeLog.add(p); u.previousISR == nil {
		u.previousISR = before
	}
}

// flush says it.
func (n *changeLog) flush() {
	n.hasFlushed, n.lastFlush = true, n.manager.env.Loop.Now()
	var leads, follows, leaderless, inSync changeLine
	for i, p := range n.changed {
		u := p.unlogged
		n.changed[i], p.unlogged = nil, unloggedChange{}
		if n.manager.byNumber.At(p.Log.Number) != p {
			continue // dropped meanwhile
		}
		switch {
		case !u.roleChanged:
		case p.role == roleLeader:
			leads.add(p, "epoch %d", p.epoch)
		case p.role == roleFollower:
			follows.add(p, "of broker %d, epoch %d", p.leader, p.epoch)
		default:
			leaderless.add(p, "epoch %d", p.epoch)
		}
		if p.role == roleLeader && u.previousISR != nil && !slices.Equal(u.previousISR, p.isr) {
			inSync.add(p, "%d, was %d", p.isr, u.previousISR)
		}
	}
	n.changed = n.changed[:0]
	n.writeLine("led here", &leads)
	n.writeLine("followed here", &follows)
	n.writeLine("without a leader", &leaderless)
	n.writeLine("with other replicas in sync", &inSync)
	n.writeLine("moved away, and deleted here", &n.removed)
	n.removed = changeLine{}
}

// changeLine is what happened alike to some partitions.
type changeLine struct {
	partitions []string
	omitted    int
}

func (l *changeLine) add(p *Partition, format string, values ...any) {
	if len(l.partitions) == maxPartitionsPerLine {
		l.omitted++
		return
	}
	l.partitions = append(l.partitions, p.Log.Name+" ("+fmt.Sprintf(format, values...)+")")
}

func (n *changeLog) writeLine(what string, l *changeLine) {
	if len(l.partitions) == 0 {
		return
	}
	line := "partitions " + what + ": " + strings.Join(l.partitions, ", ")
	if l.omitted > 0 {
		line += fmt.Sprintf(" and %d more", l.omitted)
	}
	n.manager.env.Talk.Say(line)
}
