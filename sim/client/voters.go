package client

import (
	"time"

	"barnabas/core/protocol"
	"barnabas/core/task"
)

// ChangeVoters has an administrator add or remove a voter. If raise, the cluster has to learn first that voters can change. Then done is told the
// answer, or that there was none.
func (c *Client) ChangeVoters(change protocol.Message, raise bool, timeout time.Duration, done func(code protocol.Error, responded bool)) {
	c.Go("change the voters", func(t *task.Task) {
		l := c.NewConn(c.Brokers()[c.randomByTime(uint64(len(c.Brokers())), streamReassign)], "sim")
		l.mayBlock = true // for voters that are away
		defer l.Close()
		if raise {
			m := protocol.NewUpdateFeaturesRequest()
			m.FeatureUpdates = []protocol.FeatureUpdateKey{{Feature: "kraft.version", MaxVersionLevel: 1, UpgradeType: 1}}
			reply, err := l.Send(m, 1, timeout).Wait(t)
			if err != nil {
				done(protocol.ErrNone, false)
				return
			}
			code := reply.Message.(*protocol.UpdateFeaturesResponse).ErrorCode
			if reply.Release(); code != protocol.ErrNone {
				done(code, true)
				return
			}
		}
		version := int16(0)
		reply, err := l.Send(change, version, timeout).Wait(t)
		c.Hooks().CountOperation()
		if err != nil {
			done(protocol.ErrNone, false)
			return
		}
		defer reply.Release()
		switch response := reply.Message.(type) {
		case *protocol.AddRaftVoterResponse:
			done(response.ErrorCode, true)
		case *protocol.RemoveRaftVoterResponse:
			done(response.ErrorCode, true)
		}
	})
}
