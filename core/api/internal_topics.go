package api

import (
	"fmt"
	"strconv"

	"barnabas/core/protocol"
)

// defaultInternalReplicas is how many replicas an internal topic gets when nothing else is said.
const defaultInternalReplicas = 3

// InternalTopic says how an internal topic is made.
type InternalTopic struct {
	Partitions        int32
	ReplicationFactor int16 // 0: not set
	MinISR            int   // 0: that of other topics
	SegmentBytes      int
}

// internalTopic is a topic that the first one who needs it has made.
type internalTopic struct {
	handlers   *Handlers
	options    *InternalTopic
	name       string
	usedBy     string   // what has to wait while it is not there
	retainsAll bool     // its records go only when its coordinators delete them; else the newest of each key stays
	waiters    []func() // wait until it is
}

// ensure calls done when the topic is there, or could not be made.
func (t *internalTopic) ensure(done func()) {
	h := t.handlers
	image := h.image()
	if image.Topics.At(t.name) != nil {
		done()
		return
	}
	if t.waiters = append(t.waiters, done); len(t.waiters) > 1 {
		return // it is being made
	}
	replicas := int(t.options.ReplicationFactor)
	if replicas == 0 {
		replicas = defaultInternalReplicas
	}
	replicas = max(1, min(replicas, image.Brokers.Len())) // nobody need wait for more brokers; one that is away comes back
	topicConfig := func(name, value string) protocol.CreatableTopicConfig {
		return protocol.CreatableTopicConfig{Name: name, Value: protocol.String(value)}
	}
	policy := []protocol.CreatableTopicConfig{topicConfig("cleanup.policy", "compact")}
	if t.retainsAll {
		policy = []protocol.CreatableTopicConfig{topicConfig("cleanup.policy", "delete"), topicConfig("retention.ms", "-1"), topicConfig("retention.bytes", "-1")}
	}
	topic := protocol.CreatableTopic{
		Name: t.name, NumPartitions: t.options.Partitions, ReplicationFactor: int16(replicas),
		Configs: append(policy, topicConfig("compression.type", "producer"), topicConfig("segment.bytes", strconv.Itoa(t.options.SegmentBytes))),
	}
	if t.options.MinISR > 0 {
		topic.Configs = append(topic.Configs, topicConfig("min.insync.replicas", strconv.Itoa(min(t.options.MinISR, replicas))))
	}
	request := &protocol.CreateTopicsRequest{Topics: []protocol.CreatableTopic{topic}, TimeoutMs: 30_000}
	h.controller.Send(request, func(response protocol.Message) {
		if row := &response.(*protocol.CreateTopicsResponse).Topics[0]; row.ErrorCode != protocol.ErrNone && row.ErrorCode != protocol.ErrTopicAlreadyExists {
			h.env.Talk.Say(fmt.Sprintf("%s have to wait, since %s can't be made: %s: %s", t.usedBy, t.name, row.ErrorCode, row.ErrorMessage.Value))
		}
		creating := t.waiters
		t.waiters = nil
		for _, done := range creating {
			done()
		}
	})
}
