package client

import (
	"fmt"
	"strconv"

	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/core/wire"
	"barnabas/linearizability"
	"barnabas/sim/ledger"
	"barnabas/sim/plan"
)

// ChurnPlan is a topic that an administrator makes, has used, deletes, and makes again under its name.
type ChurnPlan struct {
	plan.Churn
	Retention   func([]plan.Setting) ledger.Retention // of a topic with these settings
	DurableAcks bool                                  // an acknowledgement is for good
	StopAt      task.Instant                          // the topic that is there then stays
}

// Churn is one running churn.
type Churn struct {
	client          *Client
	plan            ChurnPlan
	incarnation     int
	liveIncarnation int // the life of the topic that is there and is to stay for now; 0: none
	stopped         bool
	producer        *Producer
	consumer        *Consumer

	witnessID     uint32       // as which the witness knows it
	indeterminate bool         // some request since the last beginning may have had an effect that was not told
	sentAt        task.Instant // when the last request was sent
}

func (c *Client) startChurn(plan ChurnPlan) *Churn {
	churn := &Churn{client: c, plan: plan, witnessID: c.Hooks().Witness.AddClient()}
	c.Go("churn", churn.run)
	return churn
}

// Settled says whether no topic is being made or deleted any more.
func (c *Churn) Settled() bool { return c.stopped }

// Pending describes what is under way.
func (c *Churn) Pending() string {
	return fmt.Sprintf("topic %s in its life %d is still being made or deleted", c.plan.Topic, c.incarnation)
}

func (c *Churn) run(t *task.Task) {
	model := c.client.Hooks().Ledger
	for {
		c.incarnation++
		spec := c.topicSpec()
		part := ledger.Partition{Topic: c.plan.Topic, Incarnation: c.incarnation, Index: int32(c.client.Random(uint64(spec.Partitions), streamChurnPartition, uint64(c.incarnation)))}
		id := c.createTopic(t)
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
	}
}

// startClients starts a producer and a consumer of the topic. Requests name it by its id: by its name they might reach another one.
func (c *Churn) startClients(part ledger.Partition) {
	producer := ProducerPlan{Producer: c.plan.Producer, Partition: part, DurableAcks: c.plan.DurableAcks, StopAt: c.plan.StopAt}
	producer.Version = 13
	for len(producer.Sends) > 0 && task.Instant(0).Add(producer.Sends[0].At) < c.client.Now() {
		producer.Sends = producer.Sends[1:] // they were for the topic before
	}
	c.producer = c.client.startProducer(producer, uint64(c.incarnation))
	c.consumer = c.client.startConsumer(ConsumerPlan{Consumer: c.plan.Consumer, Partition: part, StopAt: c.plan.StopAt})
	c.client.Producers = append(c.client.Producers, c.producer)
	c.client.Consumers = append(c.client.Consumers, c.consumer)
}

// beginChange begins to make or delete the topic.
func (c *Churn) beginChange() task.Instant {
	c.indeterminate = false
	return c.client.Now()
}

// conflictOutcome is the outcome when a topic is there already, or not any more: that of an earlier request whose answer was lost, if
// there is one.
func (c *Churn) conflictOutcome() linearizability.Outcome {
	if c.indeterminate {
		return linearizability.OK
	}
	return linearizability.Conflict
}

// send asks the one broker until it answers.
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

// checkBrokerStopping judges that the broker takes no changes: it must be stopping. Nothing came of the request then.
func (c *Churn) checkBrokerStopping() {
	if hooks := c.client.Hooks(); !hooks.Stopping(c.client.Brokers()[0], c.sentAt) {
		hooks.Violate("UnexpectedError", fmt.Sprintf("change topic %s: %v, and the broker is not stopping", c.plan.Topic, protocol.ErrNotController))
	}
}

// recordChange notes what came of making or deleting the topic.
func (c *Churn) recordChange(kind linearizability.Kind, calledAt task.Instant, id protocol.UUID, outcome linearizability.Outcome) {
	c.client.Hooks().Witness.TopicChanged(kind, c.witnessID, calledAt, c.plan.Topic, id, outcome)
}

// createTopic makes the topic and returns its id. Nobody else makes one of that name, so one that is there already is the
// outcome of a request whose answer was lost.
func (c *Churn) createTopic(t *task.Task) protocol.UUID {
	topic := protocol.NewCreatableTopic()
	spec := c.topicSpec()
	topic.Name, topic.NumPartitions, topic.ReplicationFactor = c.plan.Topic, spec.Partitions, 1
	for _, s := range spec.Settings {
		topic.Configs = append(topic.Configs, protocol.CreatableTopicConfig{Name: s.Name, Value: protocol.String(s.Value)})
	}
	request := protocol.NewCreateTopicsRequest()
	request.Topics, request.TimeoutMs = []protocol.CreatableTopic{topic}, 1000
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
			c.client.Hooks().Violate("UnexpectedError", fmt.Sprintf("create topic %s: %v", c.plan.Topic, row.ErrorCode))
		}
		c.client.BackOff(t)
	}
}

// lookUpTopicID returns the id of the topic of that name.
func (c *Churn) lookUpTopicID(t *task.Task) (protocol.UUID, bool) {
	request := protocol.NewMetadataRequest()
	request.AllowAutoTopicCreation = false
	request.Topics = []protocol.MetadataRequestTopic{{Name: protocol.String(c.plan.Topic)}}
	reply := c.send(t, request, 12)
	defer reply.Release()
	topics := reply.Message.(*protocol.MetadataResponse).Topics
	if len(topics) != 1 || topics[0].ErrorCode != protocol.ErrNone {
		return protocol.UUID{}, false
	}
	return topics[0].TopicId, true
}

// deleteTopic deletes the topic by its id, and sees to it that it is served no more.
func (c *Churn) deleteTopic(t *task.Task, id protocol.UUID) {
	request := protocol.NewDeleteTopicsRequest()
	row := protocol.NewDeleteTopicState()
	row.TopicId = id
	request.Topics, request.TimeoutMs = []protocol.DeleteTopicState{row}, 1000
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
			c.client.Hooks().Violate("UnexpectedError", fmt.Sprintf("delete topic %s: %v", c.plan.Topic, code))
		}
		c.client.BackOff(t)
	}
}

// checkDeleted reads from the topic that was deleted: it must be unknown.
func (c *Churn) checkDeleted(t *task.Task, id protocol.UUID) {
	reply := c.send(t, c.consumer.fetchRequest(id, 13), 13)
	defer reply.Release()
	response := reply.Message.(*protocol.FetchResponse)
	if response.ErrorCode != protocol.ErrNone || len(response.Responses) != 1 || len(response.Responses[0].Partitions) != 1 {
		return
	}
	if code := response.Responses[0].Partitions[0].ErrorCode; code != protocol.ErrUnknownTopicId {
		c.client.Hooks().Violate("DeletedTopicServes", "topic "+c.plan.Topic+", life "+strconv.Itoa(c.incarnation)+
			": a fetch after its deletion was confirmed answers "+fmt.Sprint(code))
	}
}
