package client

import (
	"errors"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/task"
	"barnabas/core/wire"
	"barnabas/sim/internal/checks/ledger"
)

// topicMetadata is the client's cached metadata for a topic.
type topicMetadata struct {
	id      protocol.UUID
	leaders map[int32]string // addresses by partition; absent if unknown
	epochs  map[int32]int32  // leader epochs by partition
}

// Leader returns the address of the partition's leader and the topic ID. It refreshes the metadata
// until the leader is known.
func (c *Client) Leader(t *task.Task, p ledger.Partition) (string, protocol.UUID) {
	if id, ok := c.churnTopicIDs[p]; ok {
		return c.Brokers()[0], id // topic churn occurs only in single-broker runs
	}
	for {
		if known := c.topics[p.Topic]; known != nil {
			if address, ok := known.leaders[p.Index]; ok {
				return address, known.id
			}
		}
		c.lookUpLeader(t, p)
	}
}

// lookUpLeader refreshes the metadata once, and backs off if the leader of p is still unknown.
func (c *Client) lookUpLeader(t *task.Task, p ledger.Partition) {
	c.refreshMetadata(t, p.Topic)
	if known := c.topics[p.Topic]; known == nil || known.leaders[p.Index] == "" {
		c.BackOff(t)
	}
}

// ForgetLeader invalidates the cached leader of p if it is address. Call it after a leadership
// error or a network error.
func (c *Client) ForgetLeader(p ledger.Partition, address string) {
	if known := c.topics[p.Topic]; known != nil && known.leaders[p.Index] == address {
		delete(known.leaders, p.Index)
	}
}

// LeaderEpoch returns the cached leader epoch of p, or -1.
func (c *Client) LeaderEpoch(p ledger.Partition) int32 {
	if known := c.topics[p.Topic]; known != nil && p.Incarnation == 0 {
		if epoch, ok := known.epochs[p.Index]; ok {
			return epoch
		}
	}
	return -1
}

// metadataSources tracks which brokers respond to Metadata requests. Like real clients, a client
// must not wait for one unresponsive broker after another while it knows a responsive one.
type metadataSources struct {
	lastResponder string          // "" if there is none, or its latest request failed
	suspects      map[string]bool // after a timeout, the brokers that have not responded since
}

// requestMetadata sends the request to a broker and records whether it responds.
func (c *Client) requestMetadata(address string, request *protocol.MetadataRequest) *task.Pending[*wire.Reply] {
	response := c.SharedConn(address, true).Send(request, 12, RequestTimeout)
	response.Then(func(_ *wire.Reply, err error) {
		switch s := &c.metadataSources; {
		case err == nil:
			s.lastResponder = address
			delete(s.suspects, address)
		case s.lastResponder == address:
			s.lastResponder = ""
		case errors.Is(err, wire.ErrPeerTimeout):
			s.suspects = make(map[string]bool)
			for _, b := range c.Brokers() {
				s.suspects[b] = b != s.lastResponder
			}
		}
	})
	return response
}

// refreshMetadata requests a topic's metadata from a random broker, with automatic topic creation
// allowed. If that broker may be unresponsive, it waits for the last responsive one instead.
func (c *Client) refreshMetadata(t *task.Task, name string) {
	address := c.RandomBroker()
	request := protocoltest.Metadata(name)
	if s := &c.metadataSources; s.suspects[address] && s.lastResponder != "" {
		c.requestMetadata(address, request).Then(func(reply *wire.Reply, err error) {
			if err == nil {
				reply.Release()
			}
		})
		address = s.lastResponder
	}
	reply, err := c.requestMetadata(address, request).Wait(t)
	c.Hooks().CountOperation()
	if err != nil {
		return
	}
	defer reply.Release()
	response := reply.Message.(*protocol.MetadataResponse)
	addresses := make(map[int32]string)
	for _, b := range response.Brokers {
		addresses[b.NodeId] = JoinAddress(b.Host, b.Port)
	}
	for i := range response.Topics {
		row := &response.Topics[i]
		if row.ErrorCode != protocol.ErrNone || row.Name.Value != name {
			continue
		}
		known := &topicMetadata{id: row.TopicId, leaders: make(map[int32]string), epochs: make(map[int32]int32)}
		for _, p := range row.Partitions {
			if address, ok := addresses[p.LeaderId]; ok {
				known.leaders[p.PartitionIndex], known.epochs[p.PartitionIndex] = address, p.LeaderEpoch
			}
		}
		c.topics[name] = known
	}
}
