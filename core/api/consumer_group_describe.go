package api

import (
	"slices"

	"barnabas/core/group"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// consumerGroupDescribe shows groups of the new protocol and their members.
//
// Key 69, versions 0–1.
func (h *Handlers) consumerGroupDescribe(r *wire.Request, m *protocol.ConsumerGroupDescribeRequest) {
	d := describing[protocol.ConsumerGroupDescribeDescribedGroup]{
		groups: m.GroupIds, describe: (*group.Groups).DescribeConsumer, refused: refusedConsumerGroup,
		check: func(row *protocol.ConsumerGroupDescribeDescribedGroup) error { return h.checkAssigned(r, row) },
	}
	if !h.image().HasConsumerProtocol() {
		d.lacks = errNoConsumerProtocol
	}
	if m.IncludeAuthorizedOperations {
		d.allow = func(row *protocol.ConsumerGroupDescribeDescribedGroup, operations int32) {
			row.AuthorizedOperations = operations
		}
	}
	describe(h, r, &d, func(rows []protocol.ConsumerGroupDescribeDescribedGroup) {
		r.Answer(&protocol.ConsumerGroupDescribeResponse{Groups: rows}, nil)
	})
}

// checkAssigned says whether the client may know all topics of the group: else it is told of none, nor of the members.
func (h *Handlers) checkAssigned(r *wire.Request, row *protocol.ConsumerGroupDescribeDescribedGroup) error {
	if h.May == nil {
		return nil
	}
	for i := range row.Members {
		m := &row.Members[i]
		for _, topic := range slices.Concat(m.Assignment.TopicPartitions, m.TargetAssignment.TopicPartitions) {
			if err := h.check(r, OperationDescribe, ResourceTopic, topic.TopicName); err != nil {
				return err
			}
		}
	}
	return nil
}

func refusedConsumerGroup(id string, err error) protocol.ConsumerGroupDescribeDescribedGroup {
	row := protocol.NewConsumerGroupDescribeDescribedGroup()
	row.GroupId = id
	row.ErrorCode, row.ErrorMessage = codeOf(err)
	return row
}

func refuseConsumerGroupDescribe(m *protocol.ConsumerGroupDescribeRequest, err error) *protocol.ConsumerGroupDescribeResponse {
	return &protocol.ConsumerGroupDescribeResponse{Groups: refusedGroups(m.GroupIds, err, refusedConsumerGroup)}
}
