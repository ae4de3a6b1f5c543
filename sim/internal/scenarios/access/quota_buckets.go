package access

import (
	"fmt"
	"time"

	"barnabas/core"
	"barnabas/core/task"
	"barnabas/sim/scenario"
)

// The model in this file tracks, for each quota bucket, the time at which its rate has paid off the
// usage so far. A broker records a request at an unknown time between send and response, so the
// model keeps a lower and an upper bound of that time.

// interval bounds an unknown time, in milliseconds.
type interval struct{ lower, upper float64 }

func inMillis(t task.Instant) float64 { return float64(t.Sub(0)) / float64(time.Millisecond) }

// callInterval bounds the time at which the broker processed a call.
func callInterval(c *call) interval { return interval{inMillis(c.sentAt), inMillis(c.respondedAt)} }

type quotaBucket struct {
	rate       float64  // per second
	balancedAt interval // in the past if the bucket has credit, in the future if it is in debt
}

// bucketModel tracks the buckets of all brokers. Each broker process keeps its own.
type bucketModel struct {
	quotaModel
	burstMs float64 // how long a client may accumulate unused quota
	buckets map[bucketKey]*quotaBucket
}

type bucketKey struct {
	process *core.Broker
	key     string
	shared  entity
}

// bucket returns a client's current bucket, or nil if the client has no such quota.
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
	// a rate change preserves the amount of debt or credit
	scaled := func(even, now float64) float64 { return now + (even-now)*a.rate/rate }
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

// debt returns how long it takes from now to pay off the usage. It is negative if the bucket has
// credit.
func (a *quotaBucket) debt(now interval) interval {
	if a == nil {
		return interval{-1, -1}
	}
	const rounding = 0.01
	return interval{a.balancedAt.lower - now.upper - rounding, a.balancedAt.upper - now.lower + rounding}
}

// checkThrottleTime compares a throttle time with the debt rounded up to whole milliseconds.
func (m *bucketModel) checkThrottleTime(throttleMs int32, debt interval) {
	if reported := float64(throttleMs); reported < debt.lower || reported > 0 && reported > debt.upper+1 || reported < 0 {
		m.r.Wrong("throttle time: got %d ms, want %.0f to %.0f ms; quotas: %v", throttleMs, max(debt.lower, 0), max(debt.upper, 0), m.values)
	}
}

// connectRandomClient connects as a random client.
func (m *bucketModel) connectRandomClient(does string) (l *rawConn, client entity, broker int32) {
	client, broker = randomClient(m.r), scenario.Pick(m.r, m.r.Serving()...)
	m.r.Step("%v %s on broker %d", client, does, broker)
	l = dial(m.r, m.r.Address(broker), client.user)
	l.clientID = client.client
	return l, client, broker
}

// checkMutedAndClose closes a connection after a response. It usually checks first that the broker
// starts no other request during the throttle time.
func (m *bucketModel) checkMutedAndClose(l *rawConn, last *call, throttleMs int32) {
	wait, behind := time.Duration(throttleMs)*time.Millisecond, l.ping()
	if wait < 3*time.Second && m.r.OneIn(3) || wait == 0 {
		l.mustReceive(behind)
		if behind.respondedAt < last.sentAt.Add(wait) || behind.respondedAt > last.respondedAt.Add(wait+slack) {
			m.r.Wrong("after a throttle time of %v, the next response arrived %v later", wait, behind.respondedAt.Sub(last.respondedAt))
		}
	}
	l.close()
}

// withQuotaWindows chooses random values for the quota window configs with the given prefix.
func withQuotaWindows(d *scenario.Draws, s scenario.Setup, prefix string) scenario.Setup {
	return s.With(prefix+"quota.window.num", fmt.Sprint(d.Between(1, 4)), prefix+"quota.window.size.seconds", fmt.Sprint(d.Between(1, 2)))
}
