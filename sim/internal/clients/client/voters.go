package client

import (
	"time"

	"barnabas/core/protocol"
	"barnabas/core/task"
)

// ChangeVoters starts a task that sends change, an AddRaftVoter or RemoveRaftVoter request. If
// raise is set, it first upgrades kraft.version to 1, which enables voter changes. It calls done
// with the error code, or with responded false if there was no response.
func (c *Client) ChangeVoters(change protocol.Message, raise bool, timeout time.Duration, done func(code protocol.Error, responded bool)) {
	c.Go("change the voters", func(t *task.Task) {
		l := c.NewConn(c.Brokers()[c.randomByTime(uint64(len(c.Brokers())), streamReassign)], "sim")
		l.mayBlock = true // the change may wait for voters that are down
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
