package workload

import (
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/task"
	"barnabas/sim/internal/clients/client"
)

// CreateDefaultTopics creates topics with the brokers' defaults, as automatic creation would. It
// retries until they exist.
func CreateDefaultTopics(c *client.Client, names []string) {
	c.Go("create topics", func(t *task.Task) {
		for _, name := range names {
			for !tryCreateDefaultTopic(t, c, name) {
				c.BackOff(t)
			}
		}
	})
}

func tryCreateDefaultTopic(t *task.Task, c *client.Client, name string) (exists bool) {
	request := protocoltest.CreateTopics(time.Second, protocoltest.Topic(name, -1, -1))
	reply, err := c.SharedConn(c.RandomBroker(), true).Send(request, 7, client.RequestTimeout).Wait(t)
	c.Hooks().CountOperation()
	if err != nil {
		return false
	}
	defer reply.Release()
	code := reply.Message.(*protocol.CreateTopicsResponse).Topics[0].ErrorCode
	return code == protocol.ErrNone || code == protocol.ErrTopicAlreadyExists
}
