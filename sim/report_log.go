package sim

import (
	"fmt"
	"strings"

	"barnabas/core/replica"
	"barnabas/core/task"
	"barnabas/sim/kernel"
	"barnabas/sim/page"
)

// LogHead names the columns of the log: who stepped, at what its partition stood afterwards, and what it was given.
const LogHead = "     SECONDS NODE      PARTITION   ROLE EPOCH  START STABLE    END    HIGH  WHAT"

// eventLog writes a line for every step of a node.
type eventLog struct {
	sim       *simulation
	inputs    []string // to the node in the present step
	node      int32
	at        task.Instant
	lastShown map[*replica.Partition]string // how each stood when it was shown last
}

// attachEventLog has the log, and whoever else was to be told, hear of every delivery.
func (s *simulation) attachEventLog() {
	if s.options.Log != nil {
		s.eventLog = &eventLog{sim: s, lastShown: make(map[*replica.Partition]string)}
	}
	if s.eventLog == nil && s.options.Event == nil {
		return
	}
	s.kernel.Trace = func(e kernel.Event, in task.Input) {
		if s.options.Event != nil {
			s.options.Event(e, func() string { return describeEvent(e, in) })
		}
		if s.eventLog != nil {
			s.eventLog.inputs, s.eventLog.node, s.eventLog.at = append(s.eventLog.inputs, describeEvent(e, in)), e.Node, e.At
		}
	}
}

// describeEvent describes a delivery in a few words.
func describeEvent(e kernel.Event, in task.Input) string {
	if d, ok := in.(interface{ What() string }); ok {
		return e.Kind.String() + " " + d.What()
	}
	return e.Kind.String()
}

// logStep writes the line of a step that has just ended: the node, how its partition stands, and what the node was given. Of
// several partitions it is the one that changed; if several did, each has a line.
func (l *eventLog) logStep(n *kernel.Node) {
	given := strings.Join(l.inputs, "; ")
	l.inputs = l.inputs[:0]
	s := l.sim
	b := s.brokerOfNode(n.ID)
	if b == nil && n.Key < firstClientKey {
		l.writeLine("clone", "", given)
		return
	}
	if b == nil {
		l.writeLine(fmt.Sprintf("client-%d", n.Key-firstClientKey), "", given)
		return
	}
	name, lines := fmt.Sprintf("broker-%d", b.id), 0
	if b.isZombie {
		name = "former-" + name
	}
	if b.process != nil && b.process.Replicas() != nil {
		last := ""
		for p := range b.process.Replicas().All {
			if strings.HasPrefix(p.Log.Name, "__") {
				continue
			}
			last = formatReplica(p)
			if l.lastShown[p] == last {
				continue
			}
			l.lastShown[p] = last
			l.writeLine(name, last, given)
			given, lines = "^", lines+1
		}
		if lines == 0 {
			l.writeLine(name, last, given)
		}
		return
	}
	l.writeLine(name, "", given)
}

// formatReplica is how a replica stands, in columns.
func formatReplica(p *replica.Partition) string {
	role := "-"
	switch leader, _ := p.Leader(); {
	case p.IsLeader():
		role = "lead"
	case leader >= 0:
		role = fmt.Sprintf("of %d", leader)
	}
	_, epoch := p.Leader()
	return fmt.Sprintf("%-11s %-4s %5d %6d %6d %6d %7d", p.Log.Name, role, epoch, p.Log.Start(), p.Log.DurableEnd(), p.Log.End(), p.HighWatermark())
}

func (l *eventLog) writeLine(node, state, what string) {
	l.sim.options.Log(strings.TrimRight(fmt.Sprintf("%12.6f %-9s %-51s  %s", float64(l.sim.kernel.Now())/1e9, node, state, what), " "))
}

// trace writes down what somebody has to say.
func (s *simulation) trace(line func() string) {
	if s.options.Trace == nil && s.eventLog == nil && s.recorder == nil {
		return
	}
	text := line()
	s.recorder.Record("", page.Other, text)
	if s.options.Trace != nil {
		s.options.Trace(fmt.Sprintf("%12.6f %s", float64(s.kernel.Now())/1e9, text))
	}
	if s.eventLog != nil {
		s.eventLog.writeLine("*", "", text)
	}
}
