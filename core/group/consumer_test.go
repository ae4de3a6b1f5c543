package group

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"barnabas/fuzz/sample"
	_ "barnabas/fuzz/seeded"
	"pgregory.net/rapid"
)

// Under random client actions and topic changes, a partition never has two owners, epochs never
// decrease, and replaying the log, compacted or not, reproduces the in-memory state. Afterwards the
// group becomes stable with every partition assigned.
func TestAPartitionNeverHasTwoReaders(t *testing.T) {
	sample.Checks(t, 10)
	rapid.Check(t, func(t *rapid.T) {
		atOnce := rapid.SampledFrom([]int{0, 1000}).Draw(t, "max inline assignment")
		w := newHarness(t, func(s *Config) { s.Consumer.MaxInlineAssignment = atOnce })
		w.setPartitions("a", 3)
		p := &mixedGroup{harness: w, isCooperative: rapid.Bool().Draw(t, "cooperative classic clients")}
		for range rapid.IntRange(5, 60).Draw(t, "steps") {
			p.step(t)
			p.check()
		}
		p.converge(p.check)
	})
}

// mixedGroup is a group with clients of both protocols.
type mixedGroup struct {
	*harness
	clients []testClient
	created int
	epoch   int32

	isCooperative bool
}

var subscriptions = [][]string{{"a"}, {"a", "b"}, {"b"}}

func (p *mixedGroup) step(t *rapid.T) {
	n := len(p.clients)
	any := func() int { return rapid.IntRange(0, n-1).Draw(t, "client") }
	switch kind := rapid.IntRange(0, 11).Draw(t, "action"); {
	case n == 0 || kind == 0 && n < 5:
		p.created++
		m := &consumerClient{h: p.harness, id: fmt.Sprintf("m%d", p.created), topics: rapid.SampledFrom(subscriptions).Draw(t, "topics")}
		m.assignor = rapid.SampledFrom([]string{"", AssignorUniform, AssignorRange}).Draw(t, "assignor")
		if rapid.Bool().Draw(t, "by regex") {
			m.topics, m.regex = nil, "[ab]"
		} else if rapid.Bool().Draw(t, "static") {
			m.instanceID = m.id
		}
		p.clients = append(p.clients, m)
	case kind == 1 && n < 5:
		m := &classicClient{h: p.harness, topics: []string{"a", "b"}, isCooperative: p.isCooperative}
		if rapid.Bool().Draw(t, "static") {
			p.created++
			m.instanceID = fmt.Sprintf("m%d", p.created)
		}
		p.clients = append(p.clients, m)
	case kind == 2: // the client crashes
		i := any()
		p.clients = slices.Delete(p.clients, i, i+1)
	case kind == 3:
		i := any()
		if _, waits := p.clients[i].(*classicClient); waits && !p.clients[i].isStable() {
			return
		}
		p.clients[i].leave()
		p.clients = slices.Delete(p.clients, i, i+1)
	case kind == 4:
		p.setPartitions(rapid.SampledFrom([]string{"a", "b"}).Draw(t, "topic"), rapid.Int32Range(0, 6).Draw(t, "partitions"))
	case kind == 5: // a static member restarts, possibly with the other protocol
		i := any()
		static := ""
		switch m := p.clients[i].(type) {
		case *consumerClient:
			if m.instanceID != "" && m.epoch > 0 {
				m.leaveTemporarily()
				static = m.instanceID
			}
		case *classicClient:
			if m.isStable() {
				static = m.instanceID
			}
		}
		p.created++
		if static != "" && rapid.Bool().Draw(t, "with the consumer protocol") {
			p.clients[i] = &consumerClient{h: p.harness, id: fmt.Sprintf("m%d", p.created), instanceID: static, topics: []string{"a", "b"}}
		} else if static != "" {
			p.clients[i] = &classicClient{h: p.harness, instanceID: static, topics: []string{"a", "b"}, isCooperative: p.isCooperative}
		}
	case kind == 6:
		if m, ok := p.clients[any()].(*consumerClient); ok {
			m.slow = !m.slow
		}
	case kind == 7:
		p.clients[any()].poll(true)
	case kind == 8:
		p.advance(time.Duration(rapid.IntRange(1, 4000).Draw(t, "ms")) * time.Millisecond)
		for _, c := range p.clients {
			c.poll(false)
		}
	default:
		p.clients[any()].poll(false)
	}
}

func (p *mixedGroup) check() {
	subscribers := make(map[topicPartition]int)
	for i, c := range p.clients {
		for _, owned := range c.owned() {
			if other, taken := subscribers[owned.key()]; taken {
				p.t.Fatalf("clients %d and %d both own %s-%d\n%s", other, i, owned.topic[:1], owned.partition, dump(p.groups))
			}
			subscribers[owned.key()] = i
		}
	}
	if p.load(p.log).groups.At(groupID) == nil {
		p.epoch = 0 // the log has no record of the group, so its epoch may restart
	}
	if g := p.groups.groups.At(groupID); g != nil {
		epoch := g.classic.generation
		if g.asConsumer() != nil {
			epoch = g.asConsumer().epoch
		}
		if epoch < p.epoch {
			p.t.Fatalf("the epoch decreased from %d to %d", p.epoch, epoch)
		}
		p.epoch = epoch
		if g.asConsumer() == nil {
			return // a classic group's state during a rebalance is not persisted
		}
	}
	want := dump(p.groups)
	for _, log := range [][][]byte{p.log, p.compacted()} {
		if got := dump(p.load(log)); got != want {
			p.t.Fatalf("state in memory:\n%s\nafter a replay:\n%s", want, got)
		}
	}
}

// converge runs the clients, calls check after each round, and expects the group to stabilize.
func (p *mixedGroup) converge(check func()) {
	for range 60 {
		for _, c := range p.clients {
			if m, ok := c.(*consumerClient); ok {
				m.slow = false
			}
			c.poll(false)
		}
		p.advance(time.Second)
		check()
	}
	read, wanted := 0, make(map[string]bool)
	for _, c := range p.clients {
		read += len(c.owned())
		topics := []string{"a", "b"}
		if m, ok := c.(*consumerClient); ok && m.regex == "" {
			topics = m.topics
		}
		for _, topic := range topics {
			wanted[topic] = true
		}
		if !c.isStable() {
			p.t.Fatalf("client %+v does not stabilize\n%s", c, dump(p.groups))
		}
	}
	all := 0
	for topic, partitions := range p.topics.All {
		if wanted[topic] {
			all += int(partitions)
		}
	}
	g := p.groups.groups.At(groupID)
	if read != all || len(p.clients) > 0 && g.asConsumer() != nil && g.asConsumer().state() != "Stable" {
		p.t.Fatalf("only %d of %d partitions are assigned\n%s", read, all, dump(p.groups))
	}
}
