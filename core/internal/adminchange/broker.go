package adminchange

import (
	"cmp"
	"slices"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/security"
)

// AtBroker returns the changes of a request that the receiving node has executed itself. It does not
// allocate for other requests.
func AtBroker(request, response protocol.Message, image *metadata.Image) []Change {
	var c changes
	switch m := request.(type) {
	case *protocol.IncrementalAlterConfigsRequest: // the controller decides the other resources
		c.alterConfigs(m, response.(*protocol.IncrementalAlterConfigsResponse))
		c = slices.DeleteFunc(c, func(x Change) bool { return x.Resource != loggerResource })
	case *protocol.DeleteRecordsRequest:
		c.deleteRecords(m, response.(*protocol.DeleteRecordsResponse))
	case *protocol.WriteTxnMarkersRequest:
		c.writeMarkers(m, response.(*protocol.WriteTxnMarkersResponse))
	case *protocol.InitProducerIdRequest:
		// No transaction fits into this timeout, so the request only serves to fence a producer.
		if m.TransactionalId.Valid && m.TransactionTimeoutMs == 1 {
			c.add("transactional id", m.TransactionalId.Value, response.(*protocol.InitProducerIdResponse).ErrorCode, "fence")
		}
	case *protocol.DescribeClusterRequest: // changes nothing, but discloses secrets
		if m.Backup != nil && m.Backup.ExportsMetadata && !m.IncludesClients {
			c.add("cluster", security.ClusterName, response.(*protocol.DescribeClusterResponse).ErrorCode,
				"export the metadata, with all SCRAM credentials")
		}
	case *protocol.DeleteGroupsRequest:
		for _, row := range response.(*protocol.DeleteGroupsResponse).Results {
			c.add("group", row.GroupId, row.ErrorCode, "")
		}
	case *protocol.LeaveGroupRequest:
		c.removeMembers(m, response.(*protocol.LeaveGroupResponse))
	case *protocol.OffsetCommitRequest:
		c.setOffsets(m, response.(*protocol.OffsetCommitResponse), image)
	case *protocol.OffsetDeleteRequest:
		c.deleteOffsets(m, response.(*protocol.OffsetDeleteResponse))
	case *protocol.AlterShareGroupOffsetsRequest:
		c.setShareOffsets(m, response.(*protocol.AlterShareGroupOffsetsResponse))
	case *protocol.DeleteShareGroupOffsetsRequest:
		c.deleteShareOffsets(m, response.(*protocol.DeleteShareGroupOffsetsResponse))
	}
	return c
}

func (c *changes) deleteRecords(m *protocol.DeleteRecordsRequest, response *protocol.DeleteRecordsResponse) {
	results := make(results[partitionKey])
	for _, t := range response.Topics {
		for _, p := range t.Partitions {
			results.add(partitionKey{t.Name, p.PartitionIndex}, p.ErrorCode)
		}
	}
	for _, t := range m.Topics {
		for _, p := range t.Partitions {
			result := results.take(partitionKey{t.Name, p.PartitionIndex})
			switch {
			case p.Loss != nil:
				c.add("topic", t.Name, result, "partition %d: accept the loss of offsets %d to %d",
					p.PartitionIndex, p.Loss.Base, p.Loss.End-1)
			case p.Offset == -1:
				c.add("topic", t.Name, result, "partition %d: all records", p.PartitionIndex)
			default:
				c.add("topic", t.Name, result, "partition %d: before offset %d", p.PartitionIndex, p.Offset)
			}
		}
	}
}

func (c *changes) writeMarkers(m *protocol.WriteTxnMarkersRequest, response *protocol.WriteTxnMarkersResponse) {
	for i, marker := range response.Markers {
		outcome := "abort"
		if m.Markers[i].TransactionResult {
			outcome = "commit"
		}
		for _, t := range marker.Topics {
			for _, p := range t.Partitions {
				c.add("topic", t.Name, p.ErrorCode, "partition %d: %s for producer %d", p.PartitionIndex, outcome, marker.ProducerId)
			}
		}
	}
}

// removeMembers adds the removals of static members. A member that leaves sends its member ID.
func (c *changes) removeMembers(m *protocol.LeaveGroupRequest, response *protocol.LeaveGroupResponse) {
	results := make(results[string])
	for _, row := range response.Members {
		results.add(row.GroupInstanceId.Value, row.ErrorCode)
	}
	for _, member := range m.Members {
		instance := member.GroupInstanceId.Value
		result := cmp.Or(response.ErrorCode, results.take(instance))
		if member.MemberId == "" && member.GroupInstanceId.Valid {
			c.add("group", m.GroupId, result, "remove member %s", instance)
		}
	}
}
