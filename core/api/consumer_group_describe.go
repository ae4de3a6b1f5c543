package api

import (
	"slices"

	"barnabas/core/group"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// consumerGroupDescribe describes consumer-protocol groups (KIP-848) and their members.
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

// authorizeAssignedTopics requires Describe on every topic assigned in the group. Without it the
// client sees neither topics nor members.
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
