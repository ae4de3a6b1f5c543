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
	d := groupDescriber[protocol.ConsumerGroupDescribeDescribedGroup]{
		groups: m.GroupIds, describe: (*group.Groups).DescribeConsumer, errorResult: consumerGroupError,
		authorize: func(row *protocol.ConsumerGroupDescribeDescribedGroup) error {
			return h.authorizeAssignedTopics(r, row)
		},
	}
	if !h.image().HasConsumerProtocol() {
		d.unsupported = errNoConsumerProtocol
	}
	if m.IncludeAuthorizedOperations {
		d.setOperations = func(row *protocol.ConsumerGroupDescribeDescribedGroup, operations int32) {
			row.AuthorizedOperations = operations
		}
	}
	describeEachGroup(h, r, &d, func(rows []protocol.ConsumerGroupDescribeDescribedGroup) {
		r.Respond(&protocol.ConsumerGroupDescribeResponse{Groups: rows}, nil)
	})
}

// authorizeAssignedTopics says whether the client may know all topics of the group: else it is told of none, nor of the members.
func (h *Handlers) authorizeAssignedTopics(r *wire.Request, row *protocol.ConsumerGroupDescribeDescribedGroup) error {
	if h.Authorizer == nil {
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

func consumerGroupError(id string, err error) protocol.ConsumerGroupDescribeDescribedGroup {
	row := protocol.NewConsumerGroupDescribeDescribedGroup()
	row.GroupId = id
	row.ErrorCode, row.ErrorMessage = errorCode(err)
	return row
}

func rejectConsumerGroupDescribe(m *protocol.ConsumerGroupDescribeRequest, err error) *protocol.ConsumerGroupDescribeResponse {
	return &protocol.ConsumerGroupDescribeResponse{Groups: groupErrors(m.GroupIds, err, consumerGroupError)}
}
