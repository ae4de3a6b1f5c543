package client

import (
	"fmt"
	"slices"

	"barnabas/core/protocol"
	"barnabas/core/task"
)

// resourceGroup is the type of groups among the resources that have settings.
const resourceGroup int8 = 32

// askAnybody sends a request to drawn brokers until one says that it was done.
func (c *Client) askAnybody(t *task.Task, request protocol.Message, version int16, code func(protocol.Message) protocol.Error, fine ...protocol.Error) {
	for ; ; c.backOff(t) {
		address := c.options.Brokers[c.below(uint64(len(c.options.Brokers)), streamBootstrap)]
		if got, ok := c.askAt(t, address, request, version, code); ok && (got == protocol.ErrNone || slices.Contains(fine, got)) {
			return
		}
	}
}

// askAt asks one broker once. ok is false if there was no answer.
func (c *Client) askAt(t *task.Task, address string, request protocol.Message, version int16, code func(protocol.Message) protocol.Error) (got protocol.Error, ok bool) {
	reply, err := c.peer(address, true).Ask(request, version, requestTimeout).Wait(t)
	c.options.Hooks.Operation()
	if err != nil {
		return protocol.ErrUnknownServerError, false
	}
	defer reply.Release()
	return code(reply.Message), true
}

// makeQueue makes the topic. Nothing of it is ever deleted.
func (c *Client) makeQueue(t *task.Task, q *Queue) {
	request := protocol.NewCreateTopicsRequest()
	topic := protocol.NewCreatableTopic()
	topic.Name, topic.NumPartitions, topic.ReplicationFactor = QueueTopic, q.Partitions, -1
	topic.Configs = []protocol.CreatableTopicConfig{{Name: "retention.ms", Value: protocol.String("-1")}, {Name: "retention.bytes", Value: protocol.String("-1")}}
	request.TimeoutMs, request.Topics = 1000, []protocol.CreatableTopic{topic}
	c.askAnybody(t, request, 7, func(m protocol.Message) protocol.Error {
		return m.(*protocol.CreateTopicsResponse).Topics[0].ErrorCode
	}, protocol.ErrTopicAlreadyExists)
}

// growQueue gives the topic another partition. The group has to do all of its records.
func (c *Client) growQueue(t *task.Task, q *Queue) {
	request := protocol.NewCreatePartitionsRequest()
	request.TimeoutMs, request.Topics = 1000, []protocol.CreatePartitionsTopic{{Name: QueueTopic, Count: int32(len(q.lanes)) + 1}}
	c.askAnybody(t, request, 3, func(m protocol.Message) protocol.Error {
		return m.(*protocol.CreatePartitionsResponse).Results[0].ErrorCode
	}, protocol.ErrInvalidPartitions) // an earlier try has done it
	q.grow()
	delete(c.topics, QueueTopic)
	c.options.Hooks.Sometimes("queue-grown")
}

// setQueue gives the group its settings, and waits until all brokers know them.
func (c *Client) setQueue(t *task.Task, q *Queue) {
	settings := map[string]string{"share.auto.offset.reset": "earliest", "share.isolation.level": "read_uncommitted"}
	if q.Latest {
		settings["share.auto.offset.reset"] = "latest"
	}
	if q.Committed {
		settings["share.isolation.level"] = "read_committed"
	}
	request := protocol.NewIncrementalAlterConfigsRequest()
	resource := protocol.IncrementalAlterConfigsResource{ResourceType: resourceGroup, ResourceName: queueGroup}
	for _, name := range sortedKeys(settings) {
		resource.Configs = append(resource.Configs, protocol.IncrementalAlterableConfig{Name: name, Value: protocol.String(settings[name])})
	}
	request.Resources = []protocol.IncrementalAlterConfigsResource{resource}
	c.askAnybody(t, request, 1, func(m protocol.Message) protocol.Error {
		return m.(*protocol.IncrementalAlterConfigsResponse).Responses[0].ErrorCode
	})
	look := protocol.NewDescribeConfigsRequest()
	look.Resources = []protocol.DescribeConfigsResource{{ResourceType: resourceGroup, ResourceName: queueGroup, ConfigurationKeys: sortedKeys(settings)}}
	for _, address := range c.options.Brokers {
		for known := false; !known; {
			c.askAt(t, address, look, 4, func(m protocol.Message) protocol.Error {
				row := &m.(*protocol.DescribeConfigsResponse).Results[0]
				known = row.ErrorCode == protocol.ErrNone && !slices.ContainsFunc(row.Configs, func(c protocol.DescribeConfigsResourceResult) bool {
					return c.Value.Value != settings[c.Name]
				})
				return row.ErrorCode
			})
			if !known {
				c.backOff(t)
			}
		}
	}
}

// resetQueue has the group begin anew with the first record of each partition. Nobody is in it.
func (c *Client) resetQueue(t *task.Task, q *Queue) {
	topic := protocol.AlterShareGroupOffsetsRequestTopic{TopicName: QueueTopic}
	for _, l := range q.lanes {
		topic.Partitions = append(topic.Partitions, protocol.AlterShareGroupOffsetsRequestPartition{PartitionIndex: l.Index})
	}
	c.askCoordinator(t, &protocol.AlterShareGroupOffsetsRequest{GroupId: queueGroup, Topics: []protocol.AlterShareGroupOffsetsRequestTopic{topic}}, 0, func(m protocol.Message) protocol.Error {
		answer := m.(*protocol.AlterShareGroupOffsetsResponse)
		if answer.ErrorCode != protocol.ErrNone {
			return answer.ErrorCode
		}
		for _, p := range answer.Responses[0].Partitions {
			if p.ErrorCode != protocol.ErrNone {
				return p.ErrorCode
			}
		}
		return protocol.ErrNone
	})
}

// deleteQueueGroup deletes the group, with all that is kept of it.
func (c *Client) deleteQueueGroup(t *task.Task) {
	c.askCoordinator(t, &protocol.DeleteGroupsRequest{GroupsNames: []string{queueGroup}}, 2, func(m protocol.Message) protocol.Error {
		return m.(*protocol.DeleteGroupsResponse).Results[0].ErrorCode
	}, protocol.ErrGroupIdNotFound)
}

// askCoordinator asks whoever coordinates the group, until that is done.
func (c *Client) askCoordinator(t *task.Task, request protocol.Message, version int16, code func(protocol.Message) protocol.Error, fine ...protocol.Error) {
	for ; ; c.backOff(t) {
		address := c.coordinatorOf(t, coordinatesGroup, queueGroup)
		if address == "" {
			continue
		}
		got, ok := c.askAt(t, address, request, version, code)
		if ok {
			c.options.Hooks.Answered("share-admin", got)
		}
		if ok && (got == protocol.ErrNone || slices.Contains(fine, got)) {
			return
		}
	}
}

// askState asks whoever keeps the group's state of a partition, until there is an answer that counts.
func (c *Client) askState(t *task.Task, l *lane, request func(topic protocol.UUID) protocol.Message, version int16, code func(protocol.Message) protocol.Error) {
	for ; ; c.backOff(t) {
		if c.askStateOnce(t, l, request, version, code) {
			return
		}
	}
}

func (c *Client) askStateOnce(t *task.Task, l *lane, request func(topic protocol.UUID) protocol.Message, version int16, code func(protocol.Message) protocol.Error) bool {
	_, id := c.leader(t, l.Partition)
	l.stateKey = fmt.Sprintf("%s:%s:%d", queueGroup, id, l.Index)
	address := c.coordinatorOf(t, coordinatesShare, l.stateKey)
	if address == "" {
		return false
	}
	got, ok := c.askAt(t, address, request(id), version, code)
	if ok {
		c.options.Hooks.Answered("share-state", got)
	}
	return ok && got == protocol.ErrNone
}

// coordinatorOf asks any broker who coordinates, and returns its address, or "".
func (c *Client) coordinatorOf(t *task.Task, kind int8, key string) (address string) {
	request := protocol.NewFindCoordinatorRequest()
	request.KeyType, request.CoordinatorKeys = kind, []string{key}
	at := c.options.Brokers[c.below(uint64(len(c.options.Brokers)), streamBootstrap)]
	c.askAt(t, at, request, 6, func(m protocol.Message) protocol.Error {
		found := m.(*protocol.FindCoordinatorResponse).Coordinators[0]
		if found.ErrorCode == protocol.ErrNone {
			address = joinAddress(found.Host, found.Port)
		}
		return found.ErrorCode
	})
	return address
}
