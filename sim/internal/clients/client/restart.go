package client

import (
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
)

// Restart continues the client in the process e, after the caller has killed its previous one. The
// new process does nothing before the given time. The client may have only producers, consumers and
// members of consumer groups.
func (c *Client) Restart(e env.Env, at task.Instant) {
	c.env, c.metadataSources, c.avoided = e, metadataSources{}, ""
	c.downUntil = max(c.downUntil, at)
	clear(c.conns)
	clear(c.topics)
	clear(c.lingering)
	for _, p := range c.Producers {
		p.restart()
	}
	for i, old := range c.Consumers { // without a group, nothing remembers a position
		plan := old.plan
		plan.StartAt = max(plan.StartAt, time.Duration(c.downUntil))
		c.Consumers[i] = c.startConsumer(plan)
	}
	for _, m := range c.Members {
		m.restart()
	}
}

// goAfterDowntime is Go for a restarted process.
func (c *Client) goAfterDowntime(name string, run func(t *task.Task)) {
	c.Go(name, func(t *task.Task) {
		t.Sleep(c.downUntil)
		run(t)
	})
}

// restart forgets the batches in flight, whose outcome stays unknown. The remaining ones are sent
// with a new producer ID.
func (p *Producer) restart() {
	c := p.client
	p.queue, p.noAcks, p.windowOpen = nil, nil, task.NewSignal(c.env.Loop)
	p.resetSequence()
	c.goAfterDowntime("produce", p.run)
	if p.plan.MaxLatency > 0 {
		c.Go("check latency", p.checkLatency)
	}
}

func (m *Member) restart() {
	if m.abandonCommit != nil {
		m.abandonCommit()
	}
	// The connections ended with the old process, so crash must not close them.
	clear(m.coordinatorConns)
	clear(m.fetchConns)
	m.crash()
	m.abandonCommit, m.hung = nil, false
	m.client.goAfterDowntime("member", m.run)
	m.client.goAfterDowntime("heartbeats", m.heartbeatLoop)
}
