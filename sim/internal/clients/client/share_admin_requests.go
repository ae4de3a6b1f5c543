package client

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/task"
)

// createShareTopic creates the share group's topic, with unlimited retention.
func (c *Client) createShareTopic(t *task.Task, q *ShareGroupModel) {
	topic := protocoltest.Topic(ShareTopic, q.Partitions, -1, "retention.ms", "-1", "retention.bytes", "-1")
	c.retryOnAnyBroker(t, protocoltest.CreateTopics(time.Second, topic), 7, func(m protocol.Message) protocol.Error {
		return m.(*protocol.CreateTopicsResponse).Topics[0].ErrorCode
	}, protocol.ErrTopicAlreadyExists)
}

// addSharePartition adds a partition to the topic. The group must process it from its first record.
func (c *Client) addSharePartition(t *task.Task, q *ShareGroupModel) {
	q.addingPartition = true
	request := protocoltest.CreatePartitions(ShareTopic, int32(len(q.partitions))+1, time.Second)
	c.retryOnAnyBroker(t, request, 3, func(m protocol.Message) protocol.Error {
		return m.(*protocol.CreatePartitionsResponse).Results[0].ErrorCode
	}, protocol.ErrInvalidPartitions) // an earlier attempt succeeded
	q.confirmAddedPartition(c.Now())
	delete(c.topics, ShareTopic)
	c.Hooks().Probe("queue-grown")
}

// configureShareGroup sets the group's configs and waits until every broker has them.
func (c *Client) configureShareGroup(t *task.Task, q *ShareGroupModel) {
	configs := map[string]string{"share.auto.offset.reset": "earliest", "share.isolation.level": "read_uncommitted"}
	if q.StartsAtLatest {
		configs["share.auto.offset.reset"] = "latest"
	}
	if q.ReadCommitted {
		configs["share.isolation.level"] = "read_committed"
	}
	request := protocol.NewIncrementalAlterConfigsRequest()
	resource := protocol.IncrementalAlterConfigsResource{ResourceType: ResourceGroup, ResourceName: shareGroupID}
	for _, name := range SortedKeys(configs) {
		resource.Configs = append(resource.Configs, protocol.IncrementalAlterableConfig{Name: name, Value: protocol.String(configs[name])})
	}
	request.Resources = []protocol.IncrementalAlterConfigsResource{resource}
	c.retryOnAnyBroker(t, request, 1, func(m protocol.Message) protocol.Error {
		return m.(*protocol.IncrementalAlterConfigsResponse).Responses[0].ErrorCode
	})
	look := protocoltest.DescribeConfigs(ResourceGroup, shareGroupID, SortedKeys(configs)...)
	for _, address := range c.Brokers() {
		for known := false; !known; {
			c.sendOnce(t, address, look, 4, func(m protocol.Message) protocol.Error {
				row := &m.(*protocol.DescribeConfigsResponse).Results[0]
				known = row.ErrorCode == protocol.ErrNone && !slices.ContainsFunc(row.Configs, func(c protocol.DescribeConfigsResourceResult) bool {
					return c.Value.Value != configs[c.Name]
				})
				return row.ErrorCode
			})
			if !known {
				c.BackOff(t)
			}
		}
	}
}

// resetShareOffsets resets the group to offset 0 in every partition. The group must be empty.
func (c *Client) resetShareOffsets(t *task.Task, q *ShareGroupModel) {
	topic := protocol.AlterShareGroupOffsetsRequestTopic{TopicName: ShareTopic}
	for _, l := range q.partitions {
		topic.Partitions = append(topic.Partitions, protocol.AlterShareGroupOffsetsRequestPartition{PartitionIndex: l.Index})
	}
	c.retryOnShareGroupCoordinator(t, &protocol.AlterShareGroupOffsetsRequest{GroupId: shareGroupID, Topics: []protocol.AlterShareGroupOffsetsRequestTopic{topic}}, 0, func(m protocol.Message) protocol.Error {
		response := m.(*protocol.AlterShareGroupOffsetsResponse)
		if response.ErrorCode != protocol.ErrNone {
			return response.ErrorCode
		}
		for _, p := range response.Responses[0].Partitions {
			if p.ErrorCode != protocol.ErrNone {
				return p.ErrorCode
			}
		}
		return protocol.ErrNone
	})
}

// deleteShareGroup deletes the group and its state.
func (c *Client) deleteShareGroup(t *task.Task) {
	c.retryOnShareGroupCoordinator(t, &protocol.DeleteGroupsRequest{GroupsNames: []string{shareGroupID}}, 2, func(m protocol.Message) protocol.Error {
		return m.(*protocol.DeleteGroupsResponse).Results[0].ErrorCode
	}, protocol.ErrGroupIdNotFound)
}

// retryOnShareGroupCoordinator sends a request to the share group's coordinator until it succeeds
// or fails with one of the accepted codes.
func (c *Client) retryOnShareGroupCoordinator(t *task.Task, request protocol.Message, version int16, code func(protocol.Message) protocol.Error, accepted ...protocol.Error) {
	for ; ; c.BackOff(t) {
		address := c.findCoordinator(t, GroupCoordinator, shareGroupID)
		if address == "" {
			continue
		}
		got, ok := c.sendOnce(t, address, request, version, code)
		if ok {
			c.Hooks().CountResponse("share-admin", got)
		}
		if ok && (got == protocol.ErrNone || slices.Contains(accepted, got)) {
			return
		}
	}
}

// retryShareStateRequest sends a request to the share coordinator of a partition until it succeeds.
func (c *Client) retryShareStateRequest(t *task.Task, l *sharePartition, request func(topic protocol.UUID) protocol.Message, version int16, code func(protocol.Message) protocol.Error) {
	for ; ; c.BackOff(t) {
		if c.sendShareStateRequest(t, l, request, version, code) {
			return
		}
	}
}

func (c *Client) sendShareStateRequest(t *task.Task, l *sharePartition, request func(topic protocol.UUID) protocol.Message, version int16, code func(protocol.Message) protocol.Error) bool {
	_, id := c.Leader(t, l.Partition)
	l.stateKey = fmt.Sprintf("%s:%s:%d", shareGroupID, id, l.Index)
	address := c.findCoordinator(t, ShareCoordinator, l.stateKey)
	if address == "" {
		return false
	}
	got, ok := c.sendOnce(t, address, request(id), version, code)
	if ok {
		c.Hooks().CountResponse("share-state", got)
	}
	return ok && got == protocol.ErrNone
}
