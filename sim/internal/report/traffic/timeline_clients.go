package traffic

import (
	"slices"
	"strings"
	"time"

	"barnabas/sim/page"
)

// exchange is a request of a client about partitions. A client history names no brokers, so its
// operations are matched with these.
type exchange struct {
	name       string
	client     int
	server     string // its lane
	partitions []string
	arrivedAt  time.Duration
}

// historyRequests are the requests that implement the operations of a history.
var historyRequests = []string{"Produce", "Fetch", "ListOffsets"}

// recordExchange notes a call that has just changed its state.
func (t *Timeline) recordExchange(c *Call) {
	if t.brokers[c.Client] != nil || !slices.Contains(historyRequests, c.Name) {
		return
	}
	x := exchange{c.Name, c.Client, t.laneOf(c.Server), c.Subject.Partitions, time.Duration(c.ArrivedAt)}
	switch now := time.Duration(t.kernel.Now()); {
	case c.State == Responded:
		t.responses[now] = append(t.responses[now], x)
	case c.State == Waiting && c.Name == "Produce":
		t.produces = append(t.produces, x)
	}
}

// addPeers gives a client's operation the broker that responded. An operation ends at the instant at
// which its response arrives. It gets no arrow if that leaves a choice, and neither does the beginning
// of a send whose attempts may have reached several brokers.
func (t *Timeline) addPeers(called, ended *page.Event) {
	if len(ended.Of) == 0 {
		return
	}
	partition, _, _ := strings.Cut(ended.Of[0].Partition, "#") // without the topic's incarnation
	candidates := slices.DeleteFunc(slices.Clone(t.responses[ended.At]), func(x exchange) bool {
		return !slices.Contains(x.partitions, partition)
	})
	if len(candidates) == 0 || slices.ContainsFunc(candidates, func(x exchange) bool { return x.server != candidates[0].server }) {
		return
	}
	last := candidates[0]
	ended.Whom = last.server
	if last.name != "Produce" {
		return
	}
	first, _ := slices.BinarySearchFunc(t.produces, called.At, func(x exchange, at time.Duration) int {
		return int(min(max(x.arrivedAt-at, -1), 1))
	})
	for _, x := range t.produces[first:] {
		if x.arrivedAt > ended.At {
			break
		}
		if x.client == last.client && x.server != last.server && slices.Contains(x.partitions, partition) {
			return
		}
	}
	called.Whom = last.server
}
