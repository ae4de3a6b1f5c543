package sim

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/replica"
	"barnabas/core/task"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/internal/report/traffic"
	"barnabas/sim/kernel"
	"barnabas/sim/page"
)

// LogHeader is the header of the event log. Each line has the node that ran a step, the state of its
// partition after the step, and the step's inputs. A request or response has a line of its own,
// with the node at which it arrives.
const LogHeader = "     SECONDS NODE      PARTITION   ROLE EPOCH  START STABLE    END    HIGH  WHAT"

// eventLog writes a line for every step of a node, request and response.
type eventLog struct {
	sim       *simulation
	filter    *LogFilter
	decoder   *traffic.Decoder
	inputs    []string                      // the inputs of the current step
	lastShown map[*replica.Partition]string // the last logged state of each replica
}

// attachEventLog passes every delivery to the event log and to Options.Event.
func (s *simulation) attachEventLog() {
	if s.options.Log != nil {
		l := &eventLog{sim: s, filter: &s.options.LogFilter, lastShown: make(map[*replica.Partition]string)}
		l.decoder = traffic.NewDecoder(l.logCall)
		l.decoder.TopicName, s.eventLog = s.topicName, l
	}
	if s.eventLog == nil && s.options.Event == nil {
		return
	}
	s.kernel.Trace = func(e kernel.Event, in task.Input) {
		if s.options.Event != nil {
			s.options.Event(e, func() string { return describeEvent(e, in) })
		}
		if l := s.eventLog; l != nil {
			l.decoder.Observe(e, in)
			if !l.filter.OmitSteps {
				l.inputs = append(l.inputs, describeEvent(e, in))
			}
		}
	}
}

// topicName returns the name of a topic in the committed metadata, or "".
func (s *simulation) topicName(id protocol.UUID) string {
	if image := s.Image; image != nil && image.Topic(id) != nil {
		return image.Topic(id).Name
	}
	return ""
}

// describeEvent describes a delivery in a few words.
func describeEvent(e kernel.Event, in task.Input) string {
	if d, ok := in.(interface{ What() string }); ok {
		return e.Kind.String() + " " + d.What()
	}
	return e.Kind.String()
}

// nodeName returns the name of a node in the event log.
func (l *eventLog) nodeName(id int) string {
	b := l.sim.machines.BrokerOfNode(id)
	switch {
	case b != nil && b.IsZombie:
		return fmt.Sprintf("former-broker-%d", b.ID)
	case b != nil:
		return fmt.Sprintf("broker-%d", b.ID)
	}
	for _, host := range l.sim.machines.ClientHosts {
		if n := host.Node; n.ID == id {
			return fmt.Sprintf("client-%d", n.Key-machine.FirstClientKey)
		}
	}
	return "clone"
}

// logCall logs the arrival of a request or response, or the loss of a request's connection.
func (l *eventLog) logCall(c *traffic.Call) {
	client, server := l.nodeName(c.Client), l.nodeName(c.Server)
	isError := c.State == traffic.Disconnected || len(c.Subject.Errors) > 0
	if !l.selects(&logEntry{nodes: []string{client, server}, subject: c.Subject, isError: isError}) {
		return
	}
	name := fmt.Sprintf("%s v%d #%d", c.Name, c.Header.RequestApiVersion, c.Header.CorrelationId)
	if c.State == traffic.Waiting || c.State == traffic.OneWay {
		l.writeLine(server, "", fmt.Sprintf("request %s from %s (client ID %s): %s", name, client, traffic.Quote(c.Header.ClientId.Value), c.Request))
		return
	}
	waited := l.sim.kernel.Now().Sub(c.ArrivedAt).Round(time.Microsecond)
	text := fmt.Sprintf("no response to %s from %s after %v: the connection closed", name, server, waited)
	if c.State == traffic.Responded {
		outcome := cmp.Or(strings.Join(c.Subject.Errors, ", "), "ok")
		text = strings.TrimSpace(fmt.Sprintf("response %s from %s after %v: %s %s", name, server, waited, outcome, c.Response))
	}
	if l.filter.ErrorsOnly { // the request's own line was not selected
		text += "; request: " + c.Request
	}
	l.writeLine(client, "", text)
}

// logStep logs the step that has just ended: the node, its partition's state and its inputs. If a
// broker has several partitions, each one that changed gets a line. Internal topics are logged only
// if the filter names them.
func (l *eventLog) logStep(n *kernel.Node) {
	if l.filter.OmitSteps {
		return
	}
	given := strings.Join(l.inputs, "; ")
	l.inputs = l.inputs[:0]
	nodes, last, changed := []string{l.nodeName(n.ID)}, "", false
	if b := l.sim.machines.BrokerOfNode(n.ID); b != nil {
		for p := range b.Replicas {
			name := p.Log.Name
			if strings.HasPrefix(name, "__") && l.filter.Topic != page.TopicOf(name) && l.filter.Partition != name {
				continue
			}
			last = formatReplica(p)
			if l.lastShown[p] == last {
				continue
			}
			l.lastShown[p], changed = last, true
			if l.selects(&logEntry{nodes: nodes, subject: page.Subject{Topics: []string{page.TopicOf(name)}, Partitions: []string{name}}}) {
				l.writeLine(nodes[0], last, given)
				given = "^"
			}
		}
	}
	if !changed && l.selects(&logEntry{nodes: nodes}) {
		l.writeLine(nodes[0], last, given)
	}
}

func (l *eventLog) selects(e *logEntry) bool {
	return l.filter.includesTime(l.sim.elapsed()) && l.filter.matches(e)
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
	if s.options.Trace == nil && s.eventLog == nil && s.recorder == nil && s.inspector == nil {
		return
	}
	text := line()
	s.recorder.Record("", page.Other, text)
	s.inspector.Trace(text)
	if s.options.Trace != nil {
		s.options.Trace(fmt.Sprintf("%12.6f %s", float64(s.kernel.Now())/1e9, text))
	}
	if l := s.eventLog; l != nil && l.filter.includesTime(s.elapsed()) && (unfilteredTrace.MatchString(text) || l.filter.matches(&logEntry{message: text})) {
		l.writeLine("*", "", text)
	}
}

// unfilteredTrace matches the trace lines that only the time span of a filter hides.
var unfilteredTrace = regexp.MustCompile(`^(VIOLATED |panic: |scenario \S+ starts )`)

// traceFault writes an injected fault to the event log and the failure page, where enabled. who is
// a lane of the page, or "".
func (s *simulation) traceFault(who, text string) {
	s.recorder.Record(who, page.Fault, text)
	s.inspector.TraceFault(who, text)
	if l := s.eventLog; l != nil && l.filter.includesTime(s.elapsed()) {
		l.writeLine("*", "", "fault: "+strings.TrimSpace(who+" "+text))
	}
}
