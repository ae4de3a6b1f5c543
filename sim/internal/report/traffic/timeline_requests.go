package traffic

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/kernel"
	"barnabas/sim/page"
)

// ResolveTopics sets the function that names the topic IDs in requests. It returns "" for an
// unknown ID. Without it, an ID has a name only once some message has had both.
func (t *Timeline) ResolveTopics(name func(protocol.UUID) string) { t.decoder.TopicName = name }

// onDelivery passes a delivery to the decoder, which calls onCall.
func (t *Timeline) onDelivery(e kernel.Event, in task.Input) {
	if t.violated {
		return
	}
	if int(e.Node) != t.lastNode || e.At != t.lastDeliveryAt {
		t.lastNode, t.lastDeliveryAt, t.stepCalls = int(e.Node), e.At, t.stepCalls[:0]
	}
	t.decoder.Observe(e, in)
}

// onCall records a request together with its outcome, once that is known.
func (t *Timeline) onCall(c *Call) {
	t.recordExchange(c)
	switch c.State {
	case Waiting:
		return
	case OneWay:
		t.recordCall(c, page.Sent, "and expects no response")
	case Responded:
		outcome := cmp.Or(strings.Join(c.Subject.Errors, ", "), "a response")
		t.recordCall(c, page.Sent, fmt.Sprintf("and gets %s after %v", outcome, t.waited(c)))
	case Disconnected:
		t.recordCall(c, page.Lost, "but the connection closes without a response")
	}
	t.stepCalls = append(t.stepCalls, t.page.Events[len(t.page.Events)-1].Subject)
}

func (t *Timeline) waited(c *Call) time.Duration {
	return t.kernel.Now().Sub(c.ArrivedAt).Round(time.Microsecond)
}

// unnamedLane is the lane of nodes without a name, such as the clone of a broker.
const unnamedLane = "another machine"

func (t *Timeline) laneOf(node int) string { return cmp.Or(t.names[node], unnamedLane) }

func (t *Timeline) recordCall(c *Call, mark page.Mark, outcome string) *page.Event {
	subject, server := c.Subject, t.laneOf(c.Server)
	t.add(page.Event{
		At: time.Duration(c.ArrivedAt), Who: t.laneOf(c.Client), Whom: server, Mark: mark,
		Text:    fmt.Sprintf("sends %s to %s %s", c.Name, server, outcome),
		Subject: &subject, Request: fmt.Sprintf("v%d %s", c.Header.RequestApiVersion, c.Request), Response: c.Response,
	})
	return &t.page.Events[len(t.page.Events)-1]
}

// The evidence for a liveness violation is the requests that have waited longest.
const (
	minEvidenceWait    = time.Second
	maxEvidenceWaiters = 4
)

// recordPendingRequests records the requests that are in flight at the time of a violation. Those
// that arrived in the violating step are evidence, unless the check reads only the disk.
func (t *Timeline) recordPendingRequests(invariant string) {
	isAboutTime := slices.Contains([]string{"Liveness", "Standstill", "GoesOnWithout"}, invariant)
	for i, c := range t.decoder.Pending() {
		e := t.recordCall(c, page.Waiting, fmt.Sprintf("and has had no response for %v", t.waited(c)))
		if c.ArrivedAt == t.kernel.Now() && c.Server == t.lastNode && !page.IsAboutDisk(invariant) {
			e.Mark, e.Text, e.Proof = page.Sent, fmt.Sprintf("sends %s to %s, which arrives in the step of the violation", c.Name, e.Whom), true
		}
		e.Proof = e.Proof || isAboutTime && i < maxEvidenceWaiters && t.waited(c) > minEvidenceWait
	}
}

// maxEvidenceResponses limits the responses of the violating step that are evidence.
const maxEvidenceResponses = 3

// markLastResponses marks the responses that arrived in the violating step as evidence.
func (t *Timeline) markLastResponses() {
	if t.lastDeliveryAt != t.kernel.Now() {
		return
	}
	left := min(len(t.stepCalls), maxEvidenceResponses)
	for i := len(t.page.Events) - 1; i >= 0 && left > 0; i-- {
		if e := &t.page.Events[i]; slices.Contains(t.stepCalls, e.Subject) {
			e.Proof = true
			left--
		}
	}
}
