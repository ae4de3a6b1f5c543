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

// interval is a time that is known to lie between two others, in milliseconds.
type interval struct{ lower, upper float64 }

func inMillis(t task.Instant) float64 { return float64(t.Sub(0)) / float64(time.Millisecond) }

// callInterval returns when the broker has looked at a call.
func callInterval(c *call) interval { return interval{inMillis(c.sentAt), inMillis(c.respondedAt)} }

type quotaBucket struct {
	rate       float64  // in a second
	balancedAt interval // before now something is saved up, and after now it was too much
}

// bucketModel are those of all brokers. Each process counts for itself.
type bucketModel struct {
	quotaModel
	burstMs float64 // how long a client may save up what it does not use, in milliseconds
	buckets map[bucketKey]*quotaBucket
}

type bucketKey struct {
	process *core.Broker
	key     string
	shared  entity
}

// bucket returns that of a client as it is now, or nil if the client has no such quota.
func (m *bucketModel) bucket(broker int32, key string, client entity, now interval) *quotaBucket {
	rate, shared := m.find(key, client)
	if rate == 0 {
		return nil
	}
	name := bucketKey{m.r.Process(broker), key, shared}
	a := m.buckets[name]
	if a == nil {
		a = &quotaBucket{rate, interval{now.lower - m.burstMs, now.upper - m.burstMs}}
		m.buckets[name] = a
	}
	scaled := func(even, now float64) float64 { return now + (even-now)*a.rate/rate } // with another rate the amount stays
	a.balancedAt = interval{
		max(min(scaled(a.balancedAt.lower, now.lower), scaled(a.balancedAt.lower, now.upper)), now.lower-m.burstMs),
		max(scaled(a.balancedAt.upper, now.lower), scaled(a.balancedAt.upper, now.upper), now.upper-m.burstMs),
	}
	a.rate = rate
	return a
}

func (a *quotaBucket) use(amount int) {
	if a != nil {
		takes := 1000 * float64(amount) / a.rate
		a.balancedAt = interval{a.balancedAt.lower + takes, a.balancedAt.upper + takes}
	}
}

// debt returns how long the rate needs from now on. It is below zero if something is saved up.
func (a *quotaBucket) debt(now interval) interval {
	if a == nil {
		return interval{-1, -1}
	}
	const rounding = 0.01
	return interval{a.balancedAt.lower - now.upper - rounding, a.balancedAt.upper - now.lower + rounding}
}

// checkThrottleTime compares a throttle time with the debt, which is rounded up to whole milliseconds.
func (m *bucketModel) checkThrottleTime(throttleMs int32, debt interval) {
	if reported := float64(throttleMs); reported < debt.lower || reported > 0 && reported > debt.upper+1 || reported < 0 {
		m.r.Wrong("the throttle time is %d ms, and right is from %.0f to %.0f ms. The quotas are %v", throttleMs, max(debt.lower, 0), max(debt.upper, 0), m.values)
	}
}

// connectRandomClient connects as a drawn client.
func (m *bucketModel) connectRandomClient(does string) (l *rawConn, client entity, broker int32) {
	client, broker = randomClient(m.r), scenario.Pick(m.r, m.r.Serving()...)
	m.r.Step("%v %s at broker %d", client, does, broker)
	l = dial(m.r, m.r.Address(broker), client.user)
	l.clientID = client.client
	return l, client, broker
}

// checkMutedAndClose ends a connection after an answer. Mostly it looks first whether the broker begins no other request for the throttle time.
func (m *bucketModel) checkMutedAndClose(l *rawConn, last *call, throttleMs int32) {
	wait, behind := time.Duration(throttleMs)*time.Millisecond, l.ping()
	if wait < 3*time.Second && m.r.OneIn(3) || wait == 0 {
		l.mustReceive(behind)
		if behind.respondedAt < last.sentAt.Add(wait) || behind.respondedAt > last.respondedAt.Add(wait+slack) {
			m.r.Wrong("after a throttle time of %v the next answer comes %v later", wait, behind.respondedAt.Sub(last.respondedAt))
		}
	}
	l.close()
}

// withQuotaWindows draws the settings of the windows, whose names begin with the prefix.
func withQuotaWindows(d *scenario.Draws, s scenario.Setup, prefix string) scenario.Setup {
	return s.With(prefix+"quota.window.num", fmt.Sprint(d.Between(1, 4)), prefix+"quota.window.size.seconds", fmt.Sprint(d.Between(1, 2)))
}
