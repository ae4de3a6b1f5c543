package client

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
)

// The operations of IncrementalAlterConfigs.
const (
	opSet = iota
	opDelete
	opAppend
	opSubtract
)

// setConfig sets a config override on the job's topic. An empty value deletes the override.
func (a *Administrator) setConfig(name, value string) {
	if value == "" {
		a.alterConfig(name, opDelete, "")
		return
	}
	a.alterConfig(name, opSet, value)
}

func (a *Administrator) alterConfig(name string, how int8, value string) {
	one := protocol.IncrementalAlterableConfig{Name: name, ConfigOperation: how, Value: protocol.String(value)}
	if how == opDelete {
		one.Value = protocol.NullString{}
	}
	m := protocol.NewIncrementalAlterConfigsRequest()
	m.Resources = []protocol.IncrementalAlterConfigsResource{{
		ResourceType: ResourceTopic, ResourceName: a.name(), Configs: []protocol.IncrementalAlterableConfig{one},
	}}
	a.expect(m, a.send(retriedRequest{message: m, target: a.randomBroker}, func(response protocol.Message) protocol.Error {
		return response.(*protocol.IncrementalAlterConfigsResponse).Responses[0].ErrorCode
	}))
	a.configsIndeterminate = a.configsIndeterminate || a.indeterminate
}

// topicOverrides returns the topic's config overrides as the broker at address describes them.
func (a *Administrator) topicOverrides(address string) map[string]string {
	own := make(map[string]string)
	m := protocoltest.DescribeConfigs(ResourceTopic, a.name())
	a.expect(m, a.send(retriedRequest{message: m, minVersion: 1, target: func() string { return address }}, func(response protocol.Message) protocol.Error {
		row := &response.(*protocol.DescribeConfigsResponse).Results[0]
		clear(own)
		for _, one := range row.Configs {
			const ofTopic = 1
			if one.ConfigSource == ofTopic {
				own[one.Name] = strings.Clone(one.Value.Value)
			}
		}
		return row.ErrorCode
	}))
	return own
}

// runAlterJob applies a random sequence of set, delete, append and subtract operations to the
// topic's configs. It then checks that every broker describes the result, and that
// max.message.bytes is enforced.
func (a *Administrator) runAlterJob() {
	a.configsIndeterminate = false
	own := map[string]string{"max.message.bytes": "1000"}
	a.createTopic(1, nil, "max.message.bytes", "1000")
	numbers := []string{"max.message.bytes", "retention.ms", "segment.ms", "delete.retention.ms"}
	for range 1 + a.random(5) {
		name := numbers[a.random(len(numbers))]
		switch value := fmt.Sprint(1000 * (1 + a.random(3))); a.random(5) {
		case 0, 1:
			own[name] = value
			a.setConfig(name, value)
		case 2:
			delete(own, name)
			a.setConfig(name, "")
		case 3: // a list config, whose default is "delete"
			own["cleanup.policy"] = "delete,compact"
			a.setConfig("cleanup.policy", "delete")
			a.alterConfig("cleanup.policy", opAppend, "compact")
		case 4:
			own["cleanup.policy"] = "compact"
			a.setConfig("cleanup.policy", "compact,delete")
			a.alterConfig("cleanup.policy", opSubtract, "delete")
		}
	}
	if a.configsIndeterminate {
		a.deleteTopic()
		return
	}
	for _, address := range a.client.Brokers() {
		a.await(fmt.Sprintf("broker %s to report the configs of %s as %v", address, a.name(), own), func() bool { return maps.Equal(a.topicOverrides(address), own) })
	}
	tooLarge, isBound := 2900, slices.Contains([]string{"1000", "2000"}, own["max.message.bytes"])
	a.await(fmt.Sprintf("%s to apply max.message.bytes to a batch of %d bytes (want accepted: %t)", a.name(), tooLarge, !isBound), func() bool {
		m := protocol.NewProduceRequest()
		code := a.produce(0, tooLarge)
		return a.expect(m, code, protocol.ErrMessageTooLarge) != isBound
	})
	a.deleteTopic()
}
