package replicas

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/task"
	"barnabas/sim/scenario"
)

// stickyClient changes brokers only when librdkafka would. It refreshes its metadata after a leader
// error or a lost connection, but not after REQUEST_TIMED_OUT or an empty fetch. It asks a broker to
// which it is connected, and dials another only if it has no connection.
type stickyClient struct {
	run           *scenario.Run
	topic         string
	leader, epoch int32
	connected     []int32
	tried         []int32

	progressedAt task.Instant
	values       []string // acknowledged or read
	offset       int64
	isStopped    bool
}

const (
	stickyBackoff        = 200 * time.Millisecond
	stickyProduceTimeout = 30 * time.Second
)

// startStickyClient repeats a step against the leader of the topic's first partition.
func startStickyClient(r *scenario.Run, topic string, step func(*stickyClient) protocol.Error) *stickyClient {
	c := &stickyClient{topic: topic, leader: r.Leader(topic, 0)}
	r.Go(func(r *scenario.Run) {
		for c.run = r; !c.isStopped; r.Sleep(stickyBackoff) {
			code := protocol.ErrLeaderNotAvailable
			if c.leader != metadata.NoLeader {
				code = step(c)
			}
			if code != protocol.ErrNone && code != protocol.ErrRequestTimedOut {
				c.refreshMetadata()
			}
		}
	})
	return c
}

// ask returns nil and NETWORK_EXCEPTION if the connection is lost.
func (c *stickyClient) ask(broker int32, request protocol.Message) (protocol.Message, protocol.Error) {
	forget := func() { c.connected = metadata.Except(c.connected, []int32{broker}) }
	if !slices.Contains(c.connected, broker) {
		c.connected, c.tried = append(c.connected, broker), append(c.tried, broker)
		c.run.To(broker).OnLost(forget)
	}
	response, err := c.run.To(broker).Send(request, scenario.Latest).Wait()
	if err != nil {
		forget()
		return nil, protocol.ErrNetworkException
	}
	return response, scenario.Code(response)
}

// askLeader is ask, but first notices a connection that was lost while it was idle.
func (c *stickyClient) askLeader(request protocol.Message) (protocol.Message, protocol.Error) {
	if slices.Contains(c.tried, c.leader) && !slices.Contains(c.connected, c.leader) {
		c.refreshMetadata()
	}
	if c.leader == metadata.NoLeader {
		return nil, protocol.ErrLeaderNotAvailable
	}
	return c.ask(c.leader, request)
}

func (c *stickyClient) refreshMetadata() {
	candidates := c.connected
	if len(candidates) == 0 {
		candidates = metadata.Except(c.run.Brokers(), c.tried)
	}
	if len(candidates) == 0 {
		candidates = c.run.Brokers()
	}
	response, _ := c.ask(scenario.Pick(c.run, candidates...), protocoltest.MetadataWithoutAutoCreate(c.topic))
	if response == nil {
		return
	}
	if p := response.(*protocol.MetadataResponse).Topics[0].Partitions[0]; p.LeaderEpoch >= c.epoch {
		c.leader, c.epoch = p.LeaderId, p.LeaderEpoch
	}
}

func (c *stickyClient) produce() protocol.Error {
	c.offset++
	value := fmt.Sprint("value ", c.offset)
	_, code := c.askLeader(protocoltest.Produce(c.run.TopicID(c.topic), 0, c.run.Values(value).Bytes(), stickyProduceTimeout))
	if code == protocol.ErrNone {
		c.values, c.progressedAt = append(c.values, value), c.run.Now()
	}
	return code
}

func (c *stickyClient) consume() protocol.Error {
	response, code := c.askLeader(c.run.FetchRequest(c.topic, 0, c.offset))
	if code != protocol.ErrNone {
		return code
	}
	batches, err := scenario.ParseBatches(response.(*protocol.FetchResponse).Responses[0].Partitions[0].Records.Bytes)
	if err != nil {
		c.run.Wrong("%s: %v", c.topic, err)
	}
	for _, b := range batches {
		c.values, c.offset, c.progressedAt = append(c.values, string(b.Records[0].Value)), b.Last+1, c.run.Now()
	}
	return code
}
