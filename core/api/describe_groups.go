package api

import (
	"barnabas/core/group"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// describeGroups describes classic-protocol groups and their members.
//
// Key 15, versions 0–6 (flexible from 5).
func (h *Handlers) describeGroups(r *wire.Request, m *protocol.DescribeGroupsRequest) {
	response := &protocol.DescribeGroupsResponse{Groups: make([]protocol.DescribeGroupsDescribedGroup, len(m.Groups))}
	fanOut(len(m.Groups), func() { r.Respond(response, nil) }, func(i int, done func()) {
		fail := func(err error) {
			row := &response.Groups[i]
			row.Default()
			row.GroupId = m.Groups[i]
			if row.ErrorCode, row.ErrorMessage = errorCode(err); r.Header.RequestApiVersion < describeGroupsMessageSince {
				row.ErrorMessage = protocol.NullString{}
			}
			done()
		}
		h.groups.read(r, OperationDescribe, m.Groups[i], func(g *group.Groups) {
			g.Describe(m.Groups[i], r.Header.RequestApiVersion, func(row *protocol.DescribeGroupsDescribedGroup, err error) {
				if err != nil {
					fail(coordinatorError(err))
					return
				}
				if m.IncludeAuthorizedOperations {
					row.AuthorizedOperations = h.authorizedOperations(r, ResourceGroup, row.GroupId, groupOperations)
				}
				response.Groups[i] = *row
				done()
			})
		}, fail)
	})
}

// describeGroupsMessageSince is the first DescribeGroups version with error messages.
const describeGroupsMessageSince = 6

func rejectDescribeGroups(m *protocol.DescribeGroupsRequest, err error) *protocol.DescribeGroupsResponse {
	return &protocol.DescribeGroupsResponse{Groups: mapSlice(m.Groups, func(id *string) protocol.DescribeGroupsDescribedGroup {
		row := protocol.NewDescribeGroupsDescribedGroup()
		row.GroupId = *id
		row.ErrorCode, row.ErrorMessage = errorCode(err)
		return row
	})}
}

func adaptDescribeGroups(version int16, response *protocol.DescribeGroupsResponse) {
	for i := range response.Groups {
		if version < describeGroupsMessageSince {
			response.Groups[i].ErrorMessage = protocol.NullString{}
		}
	}
}
