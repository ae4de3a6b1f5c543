package wire

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"barnabas/core/event"
)

const (
	// slowClientTimeout is how long a client may read nothing while the backlog is full.
	slowClientTimeout       = 5 * time.Second
	slowClientCheckInterval = time.Second
	slowClientLogInterval   = time.Minute
)

// scheduleCheck looks for slow clients periodically, until the timer is stopped.
func (b *backlog) scheduleCheck() {
	b.timer = b.server.loop.At(b.server.loop.Now().Add(slowClientCheckInterval), func() {
		b.scheduleCheck()
		b.logSlowClients()
		b.closeSlowest()
	})
}

// logSlowClients names the slow client with the most unsent bytes.
func (b *backlog) logSlowClients() {
	now := b.server.loop.Now()
	if now < b.nextLog {
		return
	}
	slow := slices.DeleteFunc(slices.Clone(b.connections), func(c *Connection) bool { return c.closed || !c.isSlow() })
	if len(slow) == 0 {
		return
	}
	b.nextLog = now.Add(slowClientLogInterval)
	worst := slices.MaxFunc(slow, func(x, y *Connection) int { return cmp.Compare(x.unsentBytes, y.unsentBytes) })
	event.NetworkSlowClients.Logf(b.server.log, "limiting fetches, because unsent responses hold %d of %d bytes "+
		"(queued.max.response.bytes); slow connections: %d, of which %s holds the most",
		b.bytes, b.maxBytes, len(slow), worst.RemoteAddress())
}

// closeSlowest closes just enough stalled connections to bring the backlog below its limit.
func (b *backlog) closeSlowest() {
	now := b.server.loop.Now()
	var left int64 // bytes of the connections that stay open
	var slow []*Connection
	for _, c := range b.connections {
		if c.closed {
			continue
		}
		if taken := c.conn.BytesSent(); taken != c.lastBytesSent {
			c.lastBytesSent, c.lastProgress = taken, now // slow but progressing, as with a large response
		}
		left += int64(c.unsentBytes)
		slow = append(slow, c)
	}
	slices.SortFunc(slow, func(x, y *Connection) int {
		return cmp.Or(cmp.Compare(x.lastProgress, y.lastProgress), cmp.Compare(x.ID(), y.ID()))
	})
	for _, c := range slow {
		unread := now.Sub(c.lastProgress)
		if left < b.maxBytes || unread < slowClientTimeout {
			break
		}
		left -= int64(c.unsentBytes)
		c.close(&b.server.traffic.Unread, fmt.Sprintf("%s has not read %d bytes of responses for %v, and unread "+
			"responses of all clients have reached the limit (queued.max.response.bytes=%d)", c.conn.RemoteAddress(), c.unsentBytes, unread.Round(time.Second), b.maxBytes))
	}
}
