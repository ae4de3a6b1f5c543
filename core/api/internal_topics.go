package api

import (
	"strconv"

	"barnabas/core/event"
	"barnabas/core/metadata"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
)

// InternalTopic is the config with which an internal topic is created.
type InternalTopic struct {
	Partitions        int32
	ReplicationFactor int16 // 0 means not configured
	MinISR            int   // 0 means the broker's default
	SegmentBytes      int
}

// internalTopic creates an internal topic on first use.
type internalTopic struct {
	handlers   *Handlers
	options    *InternalTopic
	name       string
	usedBy     string   // the feature that needs the topic, for log messages
	retainsAll bool     // only its coordinators delete records; otherwise the topic is compacted
	waiters    []func() // callbacks that wait for the creation
}

// ensure creates the topic if necessary, and calls done when it exists or the creation has failed.
func (t *internalTopic) ensure(done func()) {
	h := t.handlers
	image := h.image()
	if image.Topics.At(t.name) != nil {
		done()
		return
	}
	if t.waiters = append(t.waiters, done); len(t.waiters) > 1 {
		return // the creation is already in progress
	}
	replicas := int(t.options.ReplicationFactor)
	if replicas == 0 {
		replicas = metadata.DefaultReplicas
	}
	replicas = image.CapReplicas(replicas) // the controller adds the others as brokers join (rule S40)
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
	if mutant.On(mutant.InternalReplicasIgnored) {
		topic.ReplicationFactor = 1
	}
	if mutant.On(mutant.InternalMinISRIgnored) {
		t.options.MinISR = 0
	}
	if t.options.MinISR > 0 {
		topic.Configs = append(topic.Configs, topicConfig("min.insync.replicas", strconv.Itoa(min(t.options.MinISR, replicas))))
	}
	request := &protocol.CreateTopicsRequest{Topics: []protocol.CreatableTopic{topic}, TimeoutMs: 30_000}
	h.controller.Send(request, func(response protocol.Message) {
		if row := &response.(*protocol.CreateTopicsResponse).Topics[0]; row.ErrorCode != protocol.ErrNone && row.ErrorCode != protocol.ErrTopicAlreadyExists {
			event.APIInternalTopicUnavailable.Logf(h.env.Log,
				"%s are unavailable because %s cannot be created: %s: %s", t.usedBy, t.name, row.ErrorCode, row.ErrorMessage.Value)
		}
		creating := t.waiters
		t.waiters = nil
		for _, done := range creating {
			done()
		}
	})
}
