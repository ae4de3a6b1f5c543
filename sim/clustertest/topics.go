package clustertest

import (
	"errors"
	"fmt"
	"strings"

	"barnabas/core/protocol"
)

// CreateTopic creates a topic with up to three replicas, and waits until every reachable broker
// knows it. configs are topic configs:
//
//	c.CreateTopic("stock", 4, "cleanup.policy=compact")
func (c *Cluster) CreateTopic(name string, partitions int32, configs ...string) {
	c.t.Helper()
	topic := protocol.CreatableTopic{Name: name, NumPartitions: partitions, ReplicationFactor: -1}
	for _, text := range configs {
		key, value, found := strings.Cut(text, "=")
		if !found {
			c.t.Fatalf("clustertest: CreateTopic: invalid config %q; use key=value", text)
		}
		topic.Configs = append(topic.Configs, protocol.CreatableTopicConfig{Name: key, Value: protocol.String(value)})
	}
	request := protocol.NewCreateTopicsRequest()
	request.Topics, request.TimeoutMs = []protocol.CreatableTopic{topic}, int32(requestTimeout.Milliseconds())
	what, isRetry := fmt.Sprintf("cannot create topic %q", name), false
	c.retry(what, func() error {
		defer func() { isRetry = true }()
		c.t.Helper()
		response, err := roundTrip[*protocol.CreateTopicsResponse](c, c.anyBroker, request, 7)
		if err != nil {
			return err
		}
		result := response.Topics[0]
		switch err := result.ErrorCode.Err(); {
		case err == nil, errors.Is(err, protocol.ErrRequestTimedOut), errors.Is(err, protocol.ErrNotController):
			return err
		case !isRetry || !errors.Is(err, protocol.ErrTopicAlreadyExists):
			c.t.Fatalf("clustertest: %s: %v: %s", what, err, result.ErrorMessage.Value)
		}
		return nil
	})
	c.await(what, func() string {
		for _, b := range c.brokers {
			if b.isReachable() && b.process.Image().Topics.At(name) == nil {
				return b.lane() + " does not know it"
			}
		}
		return ""
	})
}
