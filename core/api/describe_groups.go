package api

import (
	"slices"

	"barnabas/core/group"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// listGroups tells which groups this broker coordinates.
//
// Key 16, versions 0–5 (flexible from 3).
func (h *Handlers) listGroups(r *wire.Request, m *protocol.ListGroupsRequest) {
	answer := protocol.NewListGroupsResponse()
	if h.groups.IsLoading() {
		answer.ErrorCode = protocol.ErrCoordinatorLoadInProgress
		r.Answer(answer, nil)
		return
	}
	for s := range h.groups.All {
		answer.Groups = s.Machine().List(m, answer.Groups)
	}
	if !h.mayCluster(r, OperationDescribe) {
		answer.Groups = slices.DeleteFunc(answer.Groups, func(row protocol.ListedGroup) bool {
			return !h.allows(r, OperationDescribe, ResourceGroup, row.GroupId)
		})
	}
	r.Answer(answer, nil)
}

// describeGroups shows groups of the classic protocol and their members.
//
// Key 15, versions 0–6 (flexible from 5).
func (h *Handlers) describeGroups(r *wire.Request, m *protocol.DescribeGroupsRequest) {
	answer := &protocol.DescribeGroupsResponse{Groups: make([]protocol.DescribeGroupsDescribedGroup, len(m.Groups))}
	each(len(m.Groups), func() { r.Answer(answer, nil) }, func(i int, done func()) {
		fail := func(err error) {
			row := &answer.Groups[i]
			row.Default()
			row.GroupId = m.Groups[i]
			if row.ErrorCode, row.ErrorMessage = codeOf(err); r.Header.RequestApiVersion < describeMessageSince {
				row.ErrorMessage = protocol.NullString{}
			}
			done()
		}
		h.groups.look(r, OperationDescribe, m.Groups[i], func(g *group.Groups) {
			g.Describe(m.Groups[i], r.Header.RequestApiVersion, func(row *protocol.DescribeGroupsDescribedGroup, err error) {
				if err != nil {
					fail(groupError(err))
					return
				}
				if m.IncludeAuthorizedOperations {
					row.AuthorizedOperations = h.operations(r, ResourceGroup, row.GroupId, groupOperations)
				}
				answer.Groups[i] = *row
				done()
			})
		}, fail)
	})
}

// describeMessageSince is the version of DescribeGroups from which on an error has a text.
const describeMessageSince = 6

// deleteGroups removes groups without members, and their offsets.
//
// Key 42, versions 0–2 (flexible from 2).
func (h *Handlers) deleteGroups(r *wire.Request, m *protocol.DeleteGroupsRequest) {
	answer := &protocol.DeleteGroupsResponse{Results: make([]protocol.DeletableGroupResult, len(m.GroupsNames))}
	each(len(m.GroupsNames), func() { r.Answer(answer, nil) }, func(i int, done func()) {
		id := m.GroupsNames[i]
		fail := func(err error) {
			answer.Results[i].GroupId = id
			answer.Results[i].ErrorCode, _ = codeOf(err)
			done()
		}
		shard, err := h.groups.shardOf(r, OperationDelete, id)
		if err != nil {
			fail(err)
			return
		}
		h.groups.decide(r, OperationDelete, id, shard.Machine().OffsetsBytes(id), func(g *group.Groups) {
			g.Delete(id, func(row *protocol.DeletableGroupResult, err error) {
				if err != nil {
					fail(groupError(err))
					return
				}
				answer.Results[i] = *row
				done()
			})
		}, fail)
	})
}

// each begins n things, and calls finish when all are done.
func each(n int, finish func(), begin func(i int, done func())) {
	left := n + 1
	done := func() {
		if left--; left == 0 {
			finish()
		}
	}
	for i := range n {
		begin(i, done)
	}
	done()
}

func refuseDescribeGroups(m *protocol.DescribeGroupsRequest, err error) *protocol.DescribeGroupsResponse {
	return &protocol.DescribeGroupsResponse{Groups: rowsFor(m.Groups, func(id *string) protocol.DescribeGroupsDescribedGroup {
		row := protocol.NewDescribeGroupsDescribedGroup()
		row.GroupId = *id
		row.ErrorCode, row.ErrorMessage = codeOf(err)
		return row
	})}
}

func fitDescribeGroups(version int16, answer *protocol.DescribeGroupsResponse) {
	for i := range answer.Groups {
		if version < describeMessageSince {
			answer.Groups[i].ErrorMessage = protocol.NullString{}
		}
	}
}

func refuseDeleteGroups(m *protocol.DeleteGroupsRequest, err error) *protocol.DeleteGroupsResponse {
	code, _ := codeOf(err)
	return &protocol.DeleteGroupsResponse{Results: rowsFor(m.GroupsNames, func(id *string) protocol.DeletableGroupResult {
		return protocol.DeletableGroupResult{GroupId: *id, ErrorCode: code}
	})}
}
