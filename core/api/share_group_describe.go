package api

import (
	"barnabas/core/group"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// shareGroupDescribe describes share groups and their members.
//
// Key 77, version 1 (flexible).
func (h *Handlers) shareGroupDescribe(r *wire.Request, m *protocol.ShareGroupDescribeRequest) {
	d := groupDescriber[protocol.ShareGroupDescribeDescribedGroup]{
		groups: m.GroupIds, describe: (*group.Groups).DescribeShare, errorResult: shareGroupError,
		authorize: func(row *protocol.ShareGroupDescribeDescribedGroup) error {
			for i := range row.Members {
				for _, topic := range row.Members[i].Assignment.TopicPartitions {
					if err := h.check(r, OperationDescribe, ResourceTopic, topic.TopicName); err != nil {
						return err
					}
				}
			}
			return nil
		},
	}
	if !h.image().HasShareGroups() {
		d.unsupported = errNoShareGroups
	}
	if m.IncludeAuthorizedOperations {
		d.setOperations = func(row *protocol.ShareGroupDescribeDescribedGroup, operations int32) {
			row.AuthorizedOperations = operations
		}
	}
	describeEachGroup(h, r, &d, func(rows []protocol.ShareGroupDescribeDescribedGroup) {
		r.Respond(&protocol.ShareGroupDescribeResponse{Groups: rows}, nil)
	})
}

func shareGroupError(id string, err error) protocol.ShareGroupDescribeDescribedGroup {
	row := protocol.NewShareGroupDescribeDescribedGroup()
	row.GroupId = id
	row.ErrorCode, row.ErrorMessage = errorCode(err)
	return row
}

func rejectShareGroupDescribe(m *protocol.ShareGroupDescribeRequest, err error) *protocol.ShareGroupDescribeResponse {
	return &protocol.ShareGroupDescribeResponse{Groups: groupErrors(m.GroupIds, err, shareGroupError)}
}
