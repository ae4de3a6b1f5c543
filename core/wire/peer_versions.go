package wire

import (
	"errors"
	"slices"
	"time"

	"barnabas/core/env"
	"barnabas/core/protocol"
)

// ErrOldRelease continues a sentence that begins with a node.
var ErrOldRelease = errors.New("runs a release before 0.9, which cannot run beside this one: upgrade all nodes " +
	"to 0.9 first, or stop all nodes and start them with this release")

// announcedAPIs holds the API keys that a peer announced on one connection. The next connection may
// reach another release.
type announcedAPIs struct {
	conn env.Conn
	keys []int16
}

// Serves reports whether the peer serves an API. known is false until LearnAPIs has succeeded on
// the current connection.
func (p *Peer) Serves(key int16) (serves, known bool) {
	if p.conn == nil || p.conn != p.announced.conn {
		return false, false
	}
	return slices.Contains(p.announced.keys, key), true
}

// LearnAPIs sends ApiVersions and records the response for Serves.
func (p *Peer) LearnAPIs(timeout time.Duration, done func(error)) {
	p.Send(protocol.NewApiVersionsRequest(), 0, timeout).Then(func(reply *Reply, err error) {
		if err != nil {
			done(err)
			return
		}
		m := reply.Message.(*protocol.ApiVersionsResponse)
		reply.Release()
		if m.ErrorCode != protocol.ErrNone {
			done(m.ErrorCode)
			return
		}
		p.announced = announcedAPIs{conn: p.conn}
		for _, api := range m.ApiKeys {
			p.announced.keys = append(p.announced.keys, api.ApiKey)
		}
		done(nil)
	})
}
