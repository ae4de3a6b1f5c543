package sim

import (
	"fmt"
	"strings"

	"barnabas/core/replica"
	"barnabas/core/task"
	"barnabas/sim/kernel"
	"barnabas/sim/page"
)

// LogHead is the header of the event log. Each line has the node that ran a step, the state of its
// partition after the step, and the step's inputs.
const LogHead = "     SECONDS NODE      PARTITION   ROLE EPOCH  START STABLE    END    HIGH  WHAT"

// eventLog writes a line for every step of a node.
type eventLog struct {
	sim       *simulation
	inputs    []string // the inputs of the current step
	node      int32
	at        task.Instant
	lastShown map[*replica.Partition]string // the last logged state of each replica
}

// attachEventLog passes every delivery to the event log and to Options.Event.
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

// logStep logs the step that has just ended: the node, its partition's state and its inputs. If a
// broker has several partitions, each one that changed gets a line.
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

// formatReplica formats a replica's state as columns of the event log.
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

// trace writes a message to the trace, the event log and the failure page, where enabled.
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
