package client

import (
	"fmt"
	"strconv"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/task"
	"barnabas/core/wire"
	"barnabas/linearizability"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/plan"
)

// ChurnPlan configures a Churn.
type ChurnPlan struct {
	plan.Churn
	Retention   func([]plan.Setting) ledger.Retention // returns the retention of a topic with these configs
	DurableAcks bool                                  // acknowledged records must never be lost
	StopAt      task.Instant                          // the topic is not deleted after this time
}

// Churn repeatedly creates a topic, runs a producer and a consumer on it, deletes it, and recreates
// it under the same name.
type Churn struct {
	client          *Client
	plan            ChurnPlan
	incarnation     int
	liveIncarnation int // the incarnation that exists and is not being deleted; 0 if there is none
	stopped         bool
	producer        *Producer
	consumer        *Consumer

	witnessID     uint32
	indeterminate bool         // an earlier attempt of the current change may have taken effect
	sentAt        task.Instant // when the last request was sent
}

func (c *Client) startChurn(plan ChurnPlan) *Churn {
	churn := &Churn{client: c, plan: plan, witnessID: c.Hooks().Witness.AddClient()}
	c.Go("churn", churn.run)
	return churn
}

// Settled reports whether the churn has stopped creating and deleting the topic.
func (c *Churn) Settled() bool { return c.stopped }

// Pending describes the change in progress.
func (c *Churn) Pending() string {
	return fmt.Sprintf("topic %s (incarnation %d) is still being created or deleted", c.plan.Topic, c.incarnation)
}

func (c *Churn) run(t *task.Task) {
	model := c.client.Hooks().Ledger
	for {
		c.incarnation++
		spec := c.topicSpec()
		part := ledger.Partition{Topic: c.plan.Topic, Incarnation: c.incarnation, Index: int32(c.client.Random(uint64(spec.Partitions), streamChurnPartition, uint64(c.incarnation)))}
		id := c.createTopic(t)
		c.lookUpTopicID(t)
		c.checkConfigs(t, spec)
		retention := c.plan.Retention(spec.Settings)
		all := c.partitions(spec)
		for _, p := range all {
			model.SetTopicID(p, id)
			model.SetRetention(p, retention)
			if retention != ledger.Forever {
				c.client.Hooks().Witness.MarkExpiring(p)
			}
			c.client.churnTopicIDs[p] = id
		}
		c.client.Hooks().TopicCreated()
		c.liveIncarnation = c.incarnation
		if c.plan.Idle > 0 {
			t.Sleep(c.client.Now().Add(c.plan.Idle))
		}
		c.startClients(part)
		if c.incarnation > len(c.plan.Deletes) || max(c.client.Now(), task.Instant(0).Add(c.plan.Deletes[c.incarnation-1])) >= c.plan.StopAt {
			c.stopped = true
			return
		}
		t.Sleep(task.Instant(0).Add(c.plan.Deletes[c.incarnation-1]))
		c.producer.Abandon()
		c.consumer.Abandon()
		c.liveIncarnation = 0
		for _, m := range c.client.Members {
			m.abandonTopic(c.plan.Topic)
		}
		for _, p := range all {
			model.MarkPartitionDeleted(p)
		}
		c.deleteTopic(t, id)
		c.lookUpTopicID(t)
	}
}

// startClients starts a producer and a consumer for the current incarnation. They use the topic ID,
// because a request by name could reach a later incarnation.
func (c *Churn) startClients(part ledger.Partition) {
	producer := ProducerPlan{Producer: c.plan.Producer, Partition: part, DurableAcks: c.plan.DurableAcks, StopAt: c.plan.StopAt}
	producer.Version = 13
	for len(producer.Sends) > 0 && task.Instant(0).Add(producer.Sends[0].At) < c.client.Now() {
		producer.Sends = producer.Sends[1:] // these were planned for an earlier incarnation
	}
	c.producer = c.client.startProducer(producer, uint64(c.incarnation))
	c.consumer = c.client.startConsumer(ConsumerPlan{Consumer: c.plan.Consumer, Partition: part, StopAt: c.plan.StopAt})
	c.client.Producers = append(c.client.Producers, c.producer)
	c.client.Consumers = append(c.client.Consumers, c.consumer)
}

// beginChange starts a create or delete operation and returns its call time.
func (c *Churn) beginChange() task.Instant {
	c.indeterminate = false
	return c.client.Now()
}

// conflictOutcome returns the outcome of a change that finds the topic already created or already
// deleted. That is a success if an earlier attempt, whose response was lost, may have made the
// change.
func (c *Churn) conflictOutcome() linearizability.Outcome {
	if c.indeterminate {
		return linearizability.OK
	}
	return linearizability.Conflict
}

// send sends a request to the only broker, retrying until there is a response.
func (c *Churn) send(t *task.Task, request protocol.Message, version int16) *wire.Reply {
	for {
		c.sentAt = c.client.Now()
		reply, err := c.client.SharedConn(c.client.Brokers()[0], true).Send(request, version, RequestTimeout).Wait(t)
		c.client.Hooks().CountOperation()
		if err == nil {
			return reply
		}
		c.indeterminate = true
		c.client.BackOff(t)
	}
}

// checkBrokerStopping checks a NOT_CONTROLLER error, which a single broker may return only during
// shutdown. Such a request has no effect.
func (c *Churn) checkBrokerStopping() {
	if hooks := c.client.Hooks(); !hooks.Stopping(c.client.Brokers()[0], c.sentAt) {
		hooks.reportf("UnexpectedError", "change topic %s: %v, although the broker is not shutting down",
			violation.Topic(c.plan.Topic), protocol.ErrNotController)
	}
}

// recordChange records the outcome of a create or delete operation in the witness.
func (c *Churn) recordChange(kind linearizability.Kind, calledAt task.Instant, id protocol.UUID, outcome linearizability.Outcome) {
	c.client.Hooks().Witness.TopicChanged(kind, c.witnessID, calledAt, c.plan.Topic, id, outcome)
}

// createTopic creates the topic and returns its ID. No other client creates a topic of that name,
// so if it already exists, an attempt whose response was lost created it.
func (c *Churn) createTopic(t *task.Task) protocol.UUID {
	spec := c.topicSpec()
	topic := protocoltest.Topic(c.plan.Topic, spec.Partitions, 1)
	for _, s := range spec.Settings {
		topic.Configs = append(topic.Configs, protocol.CreatableTopicConfig{Name: s.Name, Value: protocol.String(s.Value)})
	}
	request := protocoltest.CreateTopics(time.Second, topic)
	calledAt := c.beginChange()
	for {
		reply := c.send(t, request, 7)
		row := reply.Message.(*protocol.CreateTopicsResponse).Topics[0]
		reply.Release()
		c.client.Hooks().CountResponse("create-topic", row.ErrorCode)
		switch row.ErrorCode {
		case protocol.ErrNone:
			c.recordChange(linearizability.Create, calledAt, row.TopicId, linearizability.OK)
			return row.TopicId
		case protocol.ErrTopicAlreadyExists:
			outcome := c.conflictOutcome()
			if id, ok := c.lookUpTopicID(t); ok {
				c.recordChange(linearizability.Create, calledAt, id, outcome)
				return id
			}
		case protocol.ErrKafkaStorageError, protocol.ErrRequestTimedOut:
			c.indeterminate = true
		case protocol.ErrNotController:
			c.checkBrokerStopping()
		default:
			c.client.Hooks().reportf("UnexpectedError", "create topic %s: %v", violation.Topic(c.plan.Topic), row.ErrorCode)
		}
		c.client.BackOff(t)
	}
}

// lookUpTopicID returns the ID of the topic that currently has the name. It records the read in the
// witness if the broker had the same metadata image throughout.
func (c *Churn) lookUpTopicID(t *task.Task) (id protocol.UUID, exists bool) {
	request := protocoltest.MetadataWithoutAutoCreate(c.plan.Topic)
	hooks, address, calledAt := c.client.Hooks(), c.client.Brokers()[0], c.client.Now()
	process, end := hooks.Incarnation(address), hooks.ImageEnd(address)
	reply := c.send(t, request, 12)
	defer reply.Release()
	topics := reply.Message.(*protocol.MetadataResponse).Topics
	switch {
	case len(topics) != 1:
		return id, false
	case topics[0].ErrorCode == protocol.ErrNone:
		id, exists = topics[0].TopicId, true
	case topics[0].ErrorCode != protocol.ErrUnknownTopicOrPartition || hooks.FaultInjected(address, calledAt):
		return id, false
	}
	if end >= 0 && end == hooks.ImageEnd(address) && process == hooks.Incarnation(address) {
		hooks.Witness.TopicRead(c.witnessID, calledAt, c.plan.Topic, id, end)
	}
	return id, exists
}

// deleteTopic deletes the topic by ID and checks that it is no longer served.
func (c *Churn) deleteTopic(t *task.Task, id protocol.UUID) {
	request := protocoltest.DeleteTopic(id, time.Second)
	calledAt := c.beginChange()
	for {
		reply := c.send(t, request, 6)
		code := reply.Message.(*protocol.DeleteTopicsResponse).Responses[0].ErrorCode
		reply.Release()
		c.client.Hooks().CountResponse("delete-topic", code)
		switch code {
		case protocol.ErrNone, protocol.ErrUnknownTopicId:
			outcome := linearizability.OK
			if code == protocol.ErrUnknownTopicId {
				outcome = c.conflictOutcome()
			}
			c.recordChange(linearizability.Delete, calledAt, id, outcome)
			c.client.Hooks().CountChange("C2")
			c.checkDeleted(t, id)
			return
		case protocol.ErrKafkaStorageError, protocol.ErrRequestTimedOut:
			c.indeterminate = true
		case protocol.ErrNotController:
			c.checkBrokerStopping()
		default:
			c.client.Hooks().reportf("UnexpectedError", "delete topic %s: %v", violation.Topic(c.plan.Topic), code)
		}
		c.client.BackOff(t)
	}
}

// checkDeleted checks that a fetch from the deleted topic fails with UNKNOWN_TOPIC_ID.
func (c *Churn) checkDeleted(t *task.Task, id protocol.UUID) {
	reply := c.send(t, c.consumer.fetchRequest(id, 13), 13)
	defer reply.Release()
	response := reply.Message.(*protocol.FetchResponse)
	if response.ErrorCode != protocol.ErrNone || len(response.Responses) != 1 || len(response.Responses[0].Partitions) != 1 {
		return
	}
	if code := response.Responses[0].Partitions[0].ErrorCode; code != protocol.ErrUnknownTopicId {
		c.client.Hooks().Violate("DeletedTopicServes", "topic "+c.plan.Topic+", incarnation "+strconv.Itoa(c.incarnation)+
			": a fetch after its confirmed deletion returned "+fmt.Sprint(code))
	}
}
