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

// stage is what the models of all groups share: the topics, the connections, and the time.
type stage struct {
	*scenario.Run
	groups   []*group
	topics   []*topic
	lines    []*line
	unit     time.Duration // of the members' timeouts
	at       span          // when the coordinator made the decision that the model follows now
	acted    span          // when it decided on the latest request
	isUnsure bool          // the model can't tell in which order time limits end, so the walk is over
	usual    []string      // the topics that nearly all members read; none: each reads others
	serial   int           // makes names and values that differ from all before
}

// newStage makes the topics, and the models of so many groups.
func newStage(r *scenario.Run, groups int) *stage {
	s := &stage{Run: r}
	s.unit = s.duration("group.min.session.timeout.ms") / sessionLeast
	if s.makeTopics(); s.OneIn(2) {
		s.usual = s.drawNames()
	}
	names := []string{"readers", "grüppchen", "billing-🧾-service", "polygenelubricants", "r"} // Java's hash of the fourth is the least int32
	if groups > 3 {
		names = append(names, "")
	}
	for _, id := range scenario.Shuffled(r, names)[:groups] {
		found := r.Coordinator(scenario.OfGroup, id)
		g := newGroup(s, id)
		r.Calm()
		scenario.Same(r, "the coordinator of "+id, found, g.coordinator())
		s.groups = append(s.groups, g)
	}
	s.awaitLoad()
	return s
}

func (s *stage) number(setting string) int {
	n, _ := strconv.Atoi(s.Setting(setting))
	return n
}

func (s *stage) duration(setting string) time.Duration {
	return time.Duration(s.number(setting)) * time.Millisecond
}

// timeout draws a time from least to most units.
func (s *stage) timeout(least, most int) time.Duration {
	return time.Duration(s.Between(least*1000, most*1000)) * (s.unit / 1000)
}

func (s *stage) unique(prefix string) string {
	s.serial++
	return prefix + strconv.Itoa(s.serial)
}

// partition returns the group's partition of __consumer_offsets, by Java's hash of its name.
func (g *group) partition() int32 {
	var hash int32
	for _, unit := range utf16.Encode([]rune(g.id)) {
		hash = 31*hash + int32(unit)
	}
	return max(hash, -hash, 0) % int32(g.number("offsets.topic.num.partitions"))
}

func (g *group) coordinator() int32 { return g.Leader(offsetsTopic, g.partition()) }

// line is a connection that carries one request at a time, since a request that waits holds up those behind it.
type line struct {
	conn   *scenario.Conn
	client string
	last   *scenario.Sent
}

// call is a request that may still wait for its answer.
type call struct {
	*scenario.Sent
	version int16
	client  string
}

// anyClient is the client id of requests in which it does not matter.
const anyClient = "red"

func (s *stage) drawClient() string { return scenario.Pick(s, anyClient, "blue") }

func (s *stage) send(broker int32, client string, request protocol.Message, version int16) *call {
	at := slices.IndexFunc(s.lines, func(l *line) bool { return l.conn.Broker == broker && l.client == client && l.last.Ended != 0 })
	if at < 0 {
		at, s.lines = len(s.lines), append(s.lines, &line{conn: s.Connect(broker, scenario.Who{ClientID: client}), client: client})
	}
	l := s.lines[at]
	l.last = l.conn.Send(request, version)
	return &call{Sent: l.last, version: version, client: client}
}

// arrival is longer than a request takes to be decided on.
const arrival = 60 * time.Millisecond

// post sends the coordinator a request whose answer may wait for other members. It returns when the coordinator has decided on it.
func (g *group) post(client string, request protocol.Message, version int16) *call {
	from := g.now()
	c := g.send(g.coordinator(), client, request, version)
	for pause := arrival / 8; c.Ended == 0 && g.now() < from+arrival; pause *= 2 {
		g.Sleep(pause)
	}
	g.decidedSince(from)
	return c
}

// ask sends the coordinator a request, and returns its answer.
func ask[T protocol.Message](g *group, client string, request protocol.Message, version int16) T {
	from := g.now()
	answer := scenario.Answer[T](g.send(g.coordinator(), client, request, version).Sent)
	g.decidedSince(from)
	return answer
}

func (s *stage) decidedSince(from time.Duration) {
	s.at = span{from, s.now()}
	s.acted = s.at
}

// answerOf returns an answer that is due.
func answerOf[T protocol.Message](s *stage, c *call) T {
	s.Within(time.Second, func() string {
		if c.Ended == 0 {
			return "a request still waits, though its answer is due"
		}
		return ""
	})
	return scenario.Answer[T](c.Sent)
}

// refused judges a request that must have got this error by now. There may be none.
func (s *stage) refused(c *call, code protocol.Error) {
	if c != nil {
		s.Expect(answerOf[protocol.Message](s, c), code)
	}
}

// since returns the value if the version has a place for it, and else the zero value.
func since[T any](version, first int16, value T) (sent T) {
	if version >= first {
		return value
	}
	return sent
}

// sameSet is scenario.Same for rows whose order is free.
func (s *stage) sameSet(what string, got, want []string) {
	scenario.Same(s.Run, what, slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(want)))
}

func milliseconds(d time.Duration) int32 { return int32(d.Milliseconds()) }

func fromMilliseconds(n int32) time.Duration { return time.Duration(n) * time.Millisecond }
