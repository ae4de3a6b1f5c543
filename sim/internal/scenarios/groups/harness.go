package groups

import (
	"slices"
	"strconv"
	"time"
	"unicode/utf16"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

const offsetsTopic = "__consumer_offsets"

// harness holds what all group models share: the topics, the connections and the clock.
type harness struct {
	*scenario.Run
	groups        []*group
	topics        []*topic
	conns         []*clientConn
	unit          time.Duration // the unit of member timeouts
	decidedAt     timeRange     // when the coordinator handled the event that the model is applying
	lastRequestAt timeRange     // when it handled the latest request
	isAmbiguous   bool          // the order of deadlines is ambiguous, which ends the walk
	commonTopics  []string      // the topics that most members subscribe to; if empty, each chooses its own
	serial        int           // counter for unique names and values
}

// newHarness creates the topics and the given number of group models.
func newHarness(r *scenario.Run, groups int) *harness {
	s := &harness{Run: r}
	s.unit = s.durationConfig("group.min.session.timeout.ms") / minSession
	if s.createTopics(); s.OneIn(2) {
		s.commonTopics = s.randomTopicNames()
	}
	// the Java hash code of the fourth is the minimum int32
	names := []string{"readers", "grüppchen", "billing-🧾-service", "polygenelubricants", "r"}
	if groups > 3 {
		names = append(names, "")
	}
	for _, id := range scenario.Shuffled(r, names)[:groups] {
		found := r.Coordinator(scenario.GroupCoordinator, id)
		g := newGroup(s, id)
		r.Calm()
		scenario.Same(r, "coordinator of "+id, found, g.coordinator())
		s.groups = append(s.groups, g)
	}
	s.awaitLoad()
	return s
}

func (s *harness) intConfig(configName string) int {
	n, _ := strconv.Atoi(s.Setting(configName))
	return n
}

func (s *harness) durationConfig(configName string) time.Duration {
	return time.Duration(s.intConfig(configName)) * time.Millisecond
}

// randomTimeout returns a random duration from lowest to highest units.
func (s *harness) randomTimeout(lowest, highest int) time.Duration {
	return time.Duration(s.Between(lowest*1000, highest*1000)) * (s.unit / 1000)
}

func (s *harness) unique(prefix string) string {
	s.serial++
	return prefix + strconv.Itoa(s.serial)
}

// partition returns the group's partition of __consumer_offsets, from the Java hash code of its ID.
func (g *group) partition() int32 {
	var hash int32
	for _, unit := range utf16.Encode([]rune(g.id)) {
		hash = 31*hash + int32(unit)
	}
	return max(hash, -hash, 0) % int32(g.intConfig("offsets.topic.num.partitions"))
}

func (g *group) coordinator() int32 { return g.Leader(offsetsTopic, g.partition()) }

// clientConn is a connection with one request in flight, because a pending request blocks those
// behind it.
type clientConn struct {
	conn   *scenario.Conn
	client string
	last   *scenario.Sent
}

// call is a request whose response may still be pending.
type call struct {
	*scenario.Sent
	version int16
	client  string
}

// anyClient is the client ID for requests in which it does not matter.
const anyClient = "red"

func (s *harness) randomClientID() string { return scenario.Pick(s, anyClient, "blue") }

func (s *harness) send(broker int32, client string, request protocol.Message, version int16) *call {
	at := slices.IndexFunc(s.conns, func(l *clientConn) bool { return l.conn.Broker == broker && l.client == client && l.last.Ended != 0 })
	if at < 0 {
		at, s.conns = len(s.conns), append(s.conns, &clientConn{conn: s.Connect(broker, scenario.Identity{ClientID: client}), client: client})
	}
	l := s.conns[at]
	l.last = l.conn.Send(request, version)
	return &call{Sent: l.last, version: version, client: client}
}

// decisionTime is an upper bound on the time until the coordinator has handled a request.
const decisionTime = 60 * time.Millisecond

// sendDeferred sends a request whose response may wait for other members. It returns once the
// coordinator has handled the request.
func (g *group) sendDeferred(client string, request protocol.Message, version int16) *call {
	from := g.now()
	c := g.send(g.coordinator(), client, request, version)
	for pause := decisionTime / 8; c.Ended == 0 && g.now() < from+decisionTime; pause *= 2 {
		g.Sleep(pause)
	}
	g.recordDecision(from)
	return c
}

// roundTrip sends a request to the coordinator and returns the response.
func roundTrip[T protocol.Message](g *group, client string, request protocol.Message, version int16) T {
	from := g.now()
	response := scenario.Await[T](g.send(g.coordinator(), client, request, version).Sent)
	g.recordDecision(from)
	return response
}

func (s *harness) recordDecision(from time.Duration) {
	s.decidedAt = timeRange{from, s.now()}
	s.lastRequestAt = s.decidedAt
}

// responseOf returns a response that is due.
func responseOf[T protocol.Message](s *harness, c *call) T {
	s.Within(time.Second, func() string {
		if c.Ended == 0 {
			return "a request is still pending, although its response is due"
		}
		return ""
	})
	return scenario.Await[T](c.Sent)
}

// expectError checks that a request, if there is one, has completed with this error code.
func (s *harness) expectError(c *call, code protocol.Error) {
	if c != nil {
		s.Expect(responseOf[protocol.Message](s, c), code)
	}
}

// ifVersion returns the value if the version has the field, and otherwise the zero value.
func ifVersion[T any](version, first int16, value T) (sent T) {
	if version >= first {
		return value
	}
	return sent
}

// expectSameSet reports a violation unless got and want have the same elements, in any order.
func (s *harness) expectSameSet(what string, got, want []string) {
	scenario.Same(s.Run, what, slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(want)))
}

func milliseconds(d time.Duration) int32 { return int32(d.Milliseconds()) }

func fromMilliseconds(n int32) time.Duration { return time.Duration(n) * time.Millisecond }
