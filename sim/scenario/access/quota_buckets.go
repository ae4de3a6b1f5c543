package access

import (
	"fmt"
	"time"

	"barnabas/core"
	"barnabas/core/task"
	"barnabas/sim/scenario"
)

// The model in this file knows until when each account's rate needs for what its clients have done. A broker counts a request at some time
// between the sending and the answer. So the model has a least and a greatest value of that time.

// span is a time that is known to lie between two others, in milliseconds.
type span struct{ least, most float64 }

func inMillis(t task.Instant) float64 { return float64(t.Sub(0)) / float64(time.Millisecond) }

// during returns when the broker has looked at a call.
func during(c *call) span { return span{inMillis(c.sent), inMillis(c.at)} }

type account struct {
	rate float64 // in a second
	even span    // before now something is saved up, and after now it was too much
}

// accounts are those of all brokers. Each process counts for itself.
type accounts struct {
	quotas
	saved float64 // how long a client may save up what it does not use, in milliseconds
	open  map[accountKey]*account
}

type accountKey struct {
	process *core.Broker
	key     string
	shared  entity
}

// account returns that of a client as it is now, or nil if the client has no such quota.
func (m *accounts) account(broker int32, key string, who entity, now span) *account {
	rate, shared := m.find(key, who)
	if rate == 0 {
		return nil
	}
	name := accountKey{m.r.Process(broker), key, shared}
	a := m.open[name]
	if a == nil {
		a = &account{rate, span{now.least - m.saved, now.most - m.saved}}
		m.open[name] = a
	}
	scaled := func(even, now float64) float64 { return now + (even-now)*a.rate/rate } // with another rate the amount stays
	a.even = span{
		max(min(scaled(a.even.least, now.least), scaled(a.even.least, now.most)), now.least-m.saved),
		max(scaled(a.even.most, now.least), scaled(a.even.most, now.most), now.most-m.saved),
	}
	a.rate = rate
	return a
}

func (a *account) use(amount int) {
	if a != nil {
		takes := 1000 * float64(amount) / a.rate
		a.even = span{a.even.least + takes, a.even.most + takes}
	}
}

// debt returns how long the rate needs from now on. It is below zero if something is saved up.
func (a *account) debt(now span) span {
	if a == nil {
		return span{-1, -1}
	}
	const rounding = 0.01
	return span{a.even.least - now.most - rounding, a.even.most - now.least + rounding}
}

// judgeWait compares a throttle time with the debt, which is rounded up to whole milliseconds.
func (m *accounts) judgeWait(toldMs int32, debt span) {
	if told := float64(toldMs); told < debt.least || told > 0 && told > debt.most+1 || told < 0 {
		m.r.Wrong("the throttle time is %d ms, and right is from %.0f to %.0f ms. The quotas are %v", toldMs, max(debt.least, 0), max(debt.most, 0), m.all)
	}
}

// client connects as a drawn client.
func (m *accounts) client(does string) (l *line, who entity, broker int32) {
	who, broker = drawClient(m.r), scenario.Pick(m.r, m.r.Serving()...)
	m.r.Step("%v %s at broker %d", who, does, broker)
	l = dial(m.r, m.r.Address(broker), who.user)
	l.clientID = who.client
	return l, who, broker
}

// leave ends a connection after an answer. Mostly it looks first whether the broker begins no other request for the throttle time.
func (m *accounts) leave(l *line, last *call, toldMs int32) {
	wait, behind := time.Duration(toldMs)*time.Millisecond, l.ping()
	if wait < 3*time.Second && m.r.OneIn(3) || wait == 0 {
		l.answer(behind)
		if behind.at < last.sent.Add(wait) || behind.at > last.at.Add(wait+slack) {
			m.r.Wrong("after a throttle time of %v the next answer comes %v later", wait, behind.at.Sub(last.at))
		}
	}
	l.close()
}

// withWindows draws the settings of the windows, whose names begin with the prefix.
func withWindows(d *scenario.Draws, s scenario.Setup, prefix string) scenario.Setup {
	return s.With(prefix+"quota.window.num", fmt.Sprint(d.Between(1, 4)), prefix+"quota.window.size.seconds", fmt.Sprint(d.Between(1, 2)))
}
