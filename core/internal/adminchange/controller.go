package adminchange

import (
	"cmp"
	"fmt"
	"strings"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

// AtController returns the changes of a request that the controller has decided. tokenID is the
// result of TokenID.
func AtController(request, response protocol.Message, tokenID string) []Change {
	var c changes
	switch m := request.(type) {
	case *protocol.CreateTopicsRequest:
		c.createTopics(m, response.(*protocol.CreateTopicsResponse))
	case *protocol.DeleteTopicsRequest:
		for _, row := range response.(*protocol.DeleteTopicsResponse).Responses {
			c.add("topic", cmp.Or(row.Name.Value, row.TopicId.String()), row.ErrorCode, "")
		}
	case *protocol.CreatePartitionsRequest:
		c.createPartitions(m, response.(*protocol.CreatePartitionsResponse))
	case *protocol.AlterConfigsRequest:
		c.replaceConfigs(m, response.(*protocol.AlterConfigsResponse))
	case *protocol.IncrementalAlterConfigsRequest:
		c.alterConfigs(m, response.(*protocol.IncrementalAlterConfigsResponse))
	case *protocol.ElectLeadersRequest:
		c.electLeaders(m, response.(*protocol.ElectLeadersResponse))
	case *protocol.AlterPartitionReassignmentsRequest:
		c.reassign(m, response.(*protocol.AlterPartitionReassignmentsResponse))
	case *protocol.UpdateFeaturesRequest:
		c.updateFeatures(m, response.(*protocol.UpdateFeaturesResponse))
	case *protocol.UnregisterBrokerRequest:
		c.add("broker", fmt.Sprint(m.BrokerId), response.(*protocol.UnregisterBrokerResponse).ErrorCode, "")
	case *protocol.UnregisterControllerRequest:
		c.add("controller", fmt.Sprint(m.ControllerId), response.(*protocol.UnregisterControllerResponse).ErrorCode, "")
	case *protocol.AddRaftVoterRequest:
		c.add("voter", fmt.Sprint(m.VoterId), response.(*protocol.AddRaftVoterResponse).ErrorCode, "")
	case *protocol.RemoveRaftVoterRequest:
		c.add("voter", fmt.Sprint(m.VoterId), response.(*protocol.RemoveRaftVoterResponse).ErrorCode, "")
	default:
		c.access(request, response, tokenID)
	}
	return c
}

func (c *changes) createTopics(m *protocol.CreateTopicsRequest, response *protocol.CreateTopicsResponse) {
	if m.ValidateOnly {
		return
	}
	results := make(results[string])
	for _, row := range response.Topics {
		results.add(row.Name, row.ErrorCode)
	}
	for _, t := range m.Topics {
		result := results.take(t.Name)
		var configs []string
		for _, x := range t.Configs {
			configs = append(configs, describeConfig(metadata.ResourceTopic, x.Name, x.Value, result))
		}
		c.add("topic", t.Name, result, "%s", strings.Join(configs, ", "))
	}
}

func (c *changes) createPartitions(m *protocol.CreatePartitionsRequest, response *protocol.CreatePartitionsResponse) {
	if m.ValidateOnly {
		return
	}
	counts := make(map[string]int32)
	for _, t := range m.Topics {
		counts[t.Name] = t.Count
	}
	for _, row := range response.Results {
		c.add("topic", row.Name, row.ErrorCode, "%d partitions", counts[row.Name])
	}
}

func (c *changes) electLeaders(m *protocol.ElectLeadersRequest, response *protocol.ElectLeadersResponse) {
	kind := "preferred"
	if m.ElectionType != 0 {
		kind = "unclean"
	}
	if len(response.ReplicaElectionResults) == 0 && response.ErrorCode != protocol.ErrNone {
		c.add("cluster", "", response.ErrorCode, "%s election", kind)
	}
	for _, t := range response.ReplicaElectionResults {
		for _, p := range t.PartitionResult {
			if p.ErrorCode != protocol.ErrElectionNotNeeded {
				c.add("topic", t.Topic, cmp.Or(response.ErrorCode, p.ErrorCode), "partition %d: %s election", p.PartitionId, kind)
			}
		}
	}
}

func (c *changes) reassign(
	m *protocol.AlterPartitionReassignmentsRequest, response *protocol.AlterPartitionReassignmentsResponse,
) {
	results := make(results[partitionKey])
	for _, t := range response.Responses {
		for _, p := range t.Partitions {
			results.add(partitionKey{t.Name, p.PartitionIndex}, p.ErrorCode)
		}
	}
	for _, t := range m.Topics {
		for _, p := range t.Partitions {
			result := cmp.Or(response.ErrorCode, results.take(partitionKey{t.Name, p.PartitionIndex}))
			if p.Replicas == nil {
				c.add("topic", t.Name, result, "partition %d: cancel", p.PartitionIndex)
			} else {
				c.add("topic", t.Name, result, "partition %d: replicas %v", p.PartitionIndex, p.Replicas)
			}
		}
	}
}

func (c *changes) updateFeatures(m *protocol.UpdateFeaturesRequest, response *protocol.UpdateFeaturesResponse) {
	if m.ValidateOnly {
		return
	}
	results := make(results[string])
	for _, row := range response.Results {
		results.add(row.Feature, row.ErrorCode)
	}
	for _, f := range m.FeatureUpdates {
		c.add("feature", f.Feature, cmp.Or(response.ErrorCode, results.take(f.Feature)), "level %d", f.MaxVersionLevel)
	}
}
