package api

import (
	"barnabas/core/group"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// shareGroupDescribe shows share groups and their members.
//
// Key 77, version 1 (flexible).
func (h *Handlers) shareGroupDescribe(r *wire.Request, m *protocol.ShareGroupDescribeRequest) {
	d := describing[protocol.ShareGroupDescribeDescribedGroup]{
		groups: m.GroupIds, describe: (*group.Groups).DescribeShare, refused: refusedShareGroup,
		check: func(row *protocol.ShareGroupDescribeDescribedGroup) error {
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
		d.lacks = errNoShareGroups
	}
	if m.IncludeAuthorizedOperations {
		d.allow = func(row *protocol.ShareGroupDescribeDescribedGroup, operations int32) {
			row.AuthorizedOperations = operations
		}
	}
	describe(h, r, &d, func(rows []protocol.ShareGroupDescribeDescribedGroup) {
		r.Answer(&protocol.ShareGroupDescribeResponse{Groups: rows}, nil)
	})
}

func refusedShareGroup(id string, err error) protocol.ShareGroupDescribeDescribedGroup {
	row := protocol.NewShareGroupDescribeDescribedGroup()
	row.GroupId = id
	row.ErrorCode, row.ErrorMessage = codeOf(err)
	return row
}

func refuseShareGroupDescribe(m *protocol.ShareGroupDescribeRequest, err error) *protocol.ShareGroupDescribeResponse {
	return &protocol.ShareGroupDescribeResponse{Groups: refusedGroups(m.GroupIds, err, refusedShareGroup)}
}
