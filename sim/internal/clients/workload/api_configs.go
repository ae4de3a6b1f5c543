package workload

import (
	"slices"
	"strconv"

	"barnabas/core/config"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/sim/internal/clients/client"
	"barnabas/sim/internal/generate/planinfo"
)

// harmlessConfigs lists topic configs that may change at any time. No check depends on their
// effect, and changing them must not disturb any client.
var harmlessConfigs = []struct {
	name   string
	values []string
}{
	{"index.interval.bytes", []string{"0", "100", "4096"}},
	{"file.delete.delay.ms", []string{"0", "100", "60000"}},
	{"segment.ms", []string{"100", "10000", "604800000"}},
	{"flush.ms", []string{"1", "1000"}},
	{"flush.messages", []string{"1", "10", "9223372036854775807"}},
}

// incrementalAlterConfigs changes one config of the topic.
func (a *apiChecker) incrementalAlterConfigs() {
	one := harmlessConfigs[a.random(uint64(len(harmlessConfigs)), 3)]
	value, topic := one.values[a.random(uint64(len(one.values)), 4)], a.plan.Partition.Topic
	request := protocoltest.IncrementalAlterConfigs(client.ResourceTopic, topic, one.name, value)
	if !a.standalone { // changes are tracked only on a single broker
		a.send(request, 0, func(protocol.Message, int16) {})
		return
	}
	end := a.topicConfigs.BeginChange(topic, one.name, value)
	a.send(request, 0, func(response protocol.Message, _ int16) {
		row := &response.(*protocol.IncrementalAlterConfigsResponse).Responses[0]
		if a.expectChange(row.ErrorCode, protocol.ErrNone) {
			end(true)
		}
	})
}

// alterConfigs replaces all overrides of the topic with a single one.
func (a *apiChecker) alterConfigs() {
	topic := a.plan.Partition.Topic
	one := harmlessConfigs[a.random(uint64(len(harmlessConfigs)), 3)]
	value := one.values[a.random(uint64(len(one.values)), 4)]
	request := protocoltest.AlterConfigs(client.ResourceTopic, topic, one.name, value)
	if !a.standalone {
		a.send(request, 0, func(protocol.Message, int16) {})
		return
	}
	var ends []func(done bool)
	for _, other := range harmlessConfigs {
		to := "" // the default
		if other.name == one.name {
			to = value
		}
		ends = append(ends, a.topicConfigs.BeginChange(topic, other.name, to))
	}
	a.send(request, 0, func(response protocol.Message, _ int16) {
		row := &response.(*protocol.AlterConfigsResponse).Responses[0]
		if row.ErrorCode == protocol.ErrInvalidConfig && a.client.Hooks().Tiering(a.plan.Partition, a.address).WasTiered {
			return // dropping remote.storage.enable needs remote.log.delete.on.disable
		}
		if a.expectChange(row.ErrorCode, protocol.ErrNone) {
			for _, end := range ends {
				end(true)
			}
		}
	})
}

// describeConfigs checks either the topic configs that clients have changed, or the broker's static
// configs.
func (a *apiChecker) describeConfigs() {
	topic := a.plan.Partition.Topic
	request := &protocol.DescribeConfigsRequest{IncludeSynonyms: a.random(2, 3) == 0}
	resource := protocol.DescribeConfigsResource{ResourceType: client.ResourceTopic, ResourceName: topic}
	ofBroker := a.random(3, 4) == 0
	id := slices.Index(a.client.Brokers(), a.address) + 1 + int(a.client.Options().ControllerOnlyNodes)
	if ofBroker {
		resource = protocol.DescribeConfigsResource{ResourceType: client.ResourceBroker, ResourceName: strconv.Itoa(id)}
	}
	request.Resources = []protocol.DescribeConfigsResource{resource}
	known := a.topicConfigs.Snapshot()
	a.send(request, 0, func(response protocol.Message, _ int16) {
		row := &response.(*protocol.DescribeConfigsResponse).Results[0]
		if !a.expect(row.ErrorCode, protocol.ErrNone) {
			return
		}
		got := make(map[string]string)
		for _, c := range row.Configs {
			got[c.Name] = c.Value.Value
		}
		if ofBroker {
			for _, row := range config.Rows() {
				want := a.client.Hooks().BrokerConfig(planinfo.NodeConfig(id, row.Name))
				if row.Rule.Type.IsSecret() {
					want = "" // secrets are never returned
					if got[row.Name] != "" {
						a.failf("the value of %s is disclosed", row.Name)
					}
				}
				if want != "" && got[row.Name] != want {
					a.failf("%s: got %q, want the static value %q", row.Name, got[row.Name], want)
				}
			}
			return
		}
		for _, before := range known {
			now := a.topicConfigs.Get(before.Topic, before.Name)
			if before.Topic == topic && before.Known && now.Changes == before.Changes && before.Value != "" && got[before.Name] != before.Value {
				a.failf("%s: got %q, want %q", before.Name, got[before.Name], before.Value)
			}
		}
	})
}

// listConfigResources lists all config resources, or only topics. Version 0 lists neither topics
// nor brokers.
func (a *apiChecker) listConfigResources() {
	request := protocol.NewListConfigResourcesRequest()
	if a.random(2, 3) == 0 {
		request.ResourceTypes = []int8{client.ResourceTopic, client.ResourceTopic}
	}
	minVersion := int16(1)
	if a.random(4, 4) == 0 && len(request.ResourceTypes) == 0 {
		minVersion = 0
	}
	a.send(request, minVersion, func(response protocol.Message, version int16) {
		got := response.(*protocol.ListConfigResourcesResponse)
		if !a.expect(got.ErrorCode, protocol.ErrNone) {
			return
		}
		listed := make(map[protocol.ConfigResource]bool)
		for _, r := range got.ConfigResources {
			if listed[r] || len(request.ResourceTypes) > 0 && r.ResourceType != client.ResourceTopic || version == 0 {
				a.failf("version %d lists unexpected or duplicate resource %q of type %d for types %v",
					version, r.ResourceName, r.ResourceType, request.ResourceTypes)
			}
			listed[r] = true
		}
		if version == 0 {
			return
		}
		if !slices.ContainsFunc(got.ConfigResources, func(r protocol.ConfigResource) bool {
			return r.ResourceType == client.ResourceTopic && r.ResourceName == a.plan.Partition.Topic
		}) && a.standalone {
			a.failf("the topic is not among %d resources", len(got.ConfigResources))
		}
	})
}
