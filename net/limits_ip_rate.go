package net

import (
	"maps"
	stdnet "net"
	"time"

	"barnabas/core/event"
)

// This file enforces Limits.RatesPerIP. As in Kafka, a connection beyond the rate is held unread for
// up to one window, which slows a client that reconnects at once, and is then closed. It counts
// toward no limit, and delays no other connection.

// maxThrottledSockets bounds the file descriptors that held connections use. Further ones are closed
// immediately.
const maxThrottledSockets = 16

// ipRates measures the connection rates of the addresses that have a quota. Network.mu guards it.
type ipRates struct {
	windows   map[rateKey][]rateWindow // oldest first, and never empty
	sweptAt   time.Time
	throttled int // sockets being held
}

type rateKey struct {
	pool Pool
	ip   string
}

// rateWindow counts admitted connections.
type rateWindow struct {
	start time.Time
	count int
}

// take counts a connection and returns 0, or returns how long to hold one that exceeds the rate.
func (r *ipRates) take(key rateKey, rate int, limits *Limits, now time.Time) time.Duration {
	// Times are in seconds, because the product of the two configs can overflow a Duration.
	size, number := max(limits.RateWindow, time.Second).Seconds(), float64(max(limits.RateWindows, 1))
	age := func(t time.Time) float64 { return now.Sub(t).Seconds() }
	isExpired := func(w rateWindow) bool { return age(w.start) >= number*size }
	if r.windows == nil {
		r.windows, r.sweptAt = make(map[rateKey][]rateWindow), now
	}
	if age(r.sweptAt) >= number*size {
		r.sweptAt = now
		maps.DeleteFunc(r.windows, func(_ rateKey, all []rateWindow) bool { return isExpired(all[len(all)-1]) })
	}
	windows := r.windows[key]
	for len(windows) > 0 && isExpired(windows[0]) {
		windows = windows[1:]
	}
	if len(windows) == 0 || age(windows[len(windows)-1].start) >= size {
		windows = append(windows, rateWindow{start: now})
	}
	r.windows[key] = windows
	count := 1
	for _, w := range windows {
		count += w.count
	}
	// The time before an address's first connection counts as idle, which allows a burst.
	elapsed := max(age(windows[0].start), max(number-1, 1)*size)
	if excess := float64(count)/float64(rate) - elapsed; excess > 0 {
		return max(time.Duration(min(excess, size)*float64(time.Second)), time.Millisecond)
	}
	windows[len(windows)-1].count++
	return 0
}

// admitRate reports whether a new connection is within the quota of its address. Otherwise it takes
// over the socket.
func (l *listener) admitRate(socket *stdnet.TCPConn) bool {
	n, ip := l.network, ipOf(socket.RemoteAddr())
	n.mu.Lock()
	defer n.mu.Unlock()
	rate, hasOwn := n.limits.RatesPerIP[ip]
	if !hasOwn {
		rate = n.limits.RatesPerIP[""]
	}
	if rate == 0 {
		return true
	}
	key := rateKey{n.options.Listeners[l.options.Listener].Pool, ip}
	hold := n.ipRates.take(key, max(rate, 0), &n.limits, time.Now())
	if hold == 0 {
		return true
	}
	n.counts.Rejected++
	event.NetworkConnectionQuotaReached.Logf(n.rejectionLog.sink(n),
		"rejecting a connection: the quota connection_creation_rate=%d is reached for %s", rate, ip)
	if n.ipRates.throttled >= maxThrottledSockets {
		_ = socket.Close()
		return false
	}
	n.ipRates.throttled++
	n.group.Go(func() {
		l.sleep(hold)
		_ = socket.Close()
		n.mu.Lock()
		defer n.mu.Unlock()
		n.ipRates.throttled--
	})
	return false
}
