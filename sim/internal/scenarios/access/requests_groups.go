package access

import (
	"fmt"
	"slices"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/sim/scenario"
)

// Most requests in this file come from members that the groups do not know. Authorization is
// checked before membership.
const nobody = "nobody"

func (w *requestsRun) groupCases() []func() authCase {
	asMember := func(request protocol.Message, seen ...string) authCase {
		return requiring(request, append([]action{on(opRead, resourceGroup, w.group)}, onEach(opDescribe, resourceTopic, seen)...)...)
	}
	describes := func(request func(groups []string) protocol.Message) func() authCase {
		return func() authCase {
			groups := scenario.Some(w.r, append(offsetGroups(), shareGroup))
			return authCase{request: request(groups), perResource: onEach(opDescribe, resourceGroup, groups)}
		}
	}
	return []func() authCase{
		w.commit, w.fetchOffsets, w.fetchOffsetsOfGroups, w.deleteOffsets, w.deleteGroups, w.findCoordinator, w.findCoordinator,
		func() authCase {
			return asMember(protocoltest.JoinGroup(w.group, nobody, requestTimeout, requestTimeout, "range", []byte{}))
		},
		func() authCase { return asMember(&protocol.SyncGroupRequest{GroupId: w.group, MemberId: nobody}) },
		func() authCase { return asMember(&protocol.HeartbeatRequest{GroupId: w.group, MemberId: nobody}) },
		func() authCase {
			const listSince = 3
			request := &protocol.LeaveGroupRequest{GroupId: w.group, MemberId: nobody}
			q := asMember(request)
			if q.version = w.chooseVersion(request, 0, scenario.Latest); *q.version >= listSince {
				request.MemberId, request.Members = "", []protocol.MemberIdentity{{MemberId: nobody}}
			}
			return q
		},
		func() authCase {
			request := protocoltest.ConsumerGroupHeartbeat(w.group, nobody, 1)
			request.SubscribedTopicNames = w.chooseTopics(false)
			return asMember(request, request.SubscribedTopicNames...)
		},
		func() authCase {
			request := protocoltest.ShareGroupHeartbeat(w.group, nobody, 1, w.chooseTopics(false)...)
			return asMember(request, request.SubscribedTopicNames...)
		},
		func() authCase {
			names := w.chooseTopics(false)
			request := streamsJoin(w.group, nobody, names)
			request.MemberEpoch = 1
			return asMember(request, names...)
		},
		describes(func(groups []string) protocol.Message { return &protocol.DescribeGroupsRequest{Groups: groups} }),
		describes(func(groups []string) protocol.Message {
			return &protocol.ConsumerGroupDescribeRequest{GroupIds: groups}
		}),
		describes(func(groups []string) protocol.Message { return &protocol.ShareGroupDescribeRequest{GroupIds: groups} }),
		describes(func(groups []string) protocol.Message { return &protocol.StreamsGroupDescribeRequest{GroupIds: groups} }),
	}
}

func (w *requestsRun) commitRequest(names []string) *protocol.OffsetCommitRequest {
	w.count++
	request := protocol.NewOffsetCommitRequest()
	request.GroupId, request.Topics = w.group, mapSlice(names, func(name string) protocol.OffsetCommitRequestTopic {
		return protocol.OffsetCommitRequestTopic{
			Name: name, TopicId: w.topicID(name), Partitions: []protocol.OffsetCommitRequestPartition{{CommittedOffset: w.count, CommittedLeaderEpoch: -1}},
		}
	})
	return request
}

// commitAll commits an offset for the group in each permanent topic.
func (w *requestsRun) commitAll() {
	w.r.Expect(scenario.CallCoordinator[protocol.Message](w.r, scenario.GroupCoordinator, w.group, w.commitRequest(permanentTopics()), scenario.Latest))
}

// offsetFetchRequest returns an OffsetFetch request in the format before version 8. Without names
// it requests all topics.
func offsetFetchRequest(group string, names ...string) *protocol.OffsetFetchRequest {
	return &protocol.OffsetFetchRequest{GroupId: group, Topics: mapSlice(names, func(name string) protocol.OffsetFetchRequestTopic {
		return protocol.OffsetFetchRequestTopic{Name: name, PartitionIndexes: []int32{0}}
	})}
}

const offsetGroupsSince = 8

// committed describes a group's committed offset in a topic, and whether a transactional commit is
// pending. It is an authCase.state function.
func (w *requestsRun) committed(group, name string) string {
	request := offsetFetchRequest(group, name)
	request.RequireStable = true
	return fmt.Sprint(scenario.Call[*protocol.OffsetFetchResponse](w.r.Any(), request, offsetGroupsSince-1).Topics)
}

func (w *requestsRun) committedOffset(name string) string { return w.committed(w.group, name) }

func (w *requestsRun) commit() authCase {
	version := w.chooseVersion(&protocol.OffsetCommitRequest{}, 0, scenario.Latest)
	names := w.chooseTopics(*version >= offsetIDsSince)
	return authCase{
		request: w.commitRequest(names), version: version, state: w.committedOffset,
		required: []action{on(opRead, resourceGroup, w.group)}, perResource: onEach(opRead, resourceTopic, names),
	}
}

// multiGroupOffsetFetch returns an OffsetFetch request in the format of version 8 and later.
func (w *requestsRun) multiGroupOffsetFetch(groups, names []string) *protocol.OffsetFetchRequest {
	return &protocol.OffsetFetchRequest{Groups: mapSlice(groups, func(group string) protocol.OffsetFetchRequestGroup {
		return protocol.OffsetFetchRequestGroup{GroupId: group, MemberEpoch: -1, Topics: mapSlice(names, func(name string) protocol.OffsetFetchRequestTopics {
			return protocol.OffsetFetchRequestTopics{Name: name, TopicId: w.topicID(name), PartitionIndexes: []int32{0}}
		})}
	})}
}

// offsetFetchFor returns an OffsetFetch request for the group in the format of the given version.
func (w *requestsRun) offsetFetchFor(version int16, names []string) protocol.Message {
	if version >= offsetGroupsSince {
		return w.multiGroupOffsetFetch([]string{w.group}, names)
	}
	return offsetFetchRequest(w.group, names...)
}

func (w *requestsRun) fetchOffsets() authCase {
	version := w.chooseVersion(&protocol.OffsetFetchRequest{}, 0, scenario.Latest)
	names := w.chooseTopics(*version >= offsetIDsSince)
	return authCase{
		request: w.offsetFetchFor(*version, names), version: version,
		required: []action{on(opDescribe, resourceGroup, w.group)}, perResource: onEach(opDescribe, resourceTopic, names),
	}
}

func (w *requestsRun) fetchOffsetsOfGroups() authCase {
	groups := scenario.Shuffled(w.r, offsetGroups())
	request := w.multiGroupOffsetFetch(groups, nil)
	return authCase{request: request, version: w.chooseVersion(request, offsetGroupsSince, scenario.Latest), perResource: onEach(opDescribe, resourceGroup, groups)}
}

func (w *requestsRun) deleteOffsets() authCase {
	w.commitAll()
	names := w.chooseTopics(true)
	request := &protocol.OffsetDeleteRequest{GroupId: w.group, Topics: mapSlice(names, func(name string) protocol.OffsetDeleteRequestTopic {
		return protocol.OffsetDeleteRequestTopic{Name: name, Partitions: []protocol.OffsetDeleteRequestPartition{{}}}
	})}
	return authCase{request: request, required: []action{on(opDelete, resourceGroup, w.group)}, perResource: onEach(opRead, resourceTopic, names), state: w.committedOffset}
}

func (w *requestsRun) deleteGroups() authCase {
	groups := scenario.Shuffled(w.r, offsetGroups())
	for _, w.group = range groups {
		w.commitAll()
	}
	return authCase{
		request: &protocol.DeleteGroupsRequest{GroupsNames: groups}, perResource: onEach(opDelete, resourceGroup, groups),
		state: func(group string) string { return w.committed(group, permanentTopics()[0]) },
	}
}

func (w *requestsRun) findCoordinator() authCase {
	const listSince = 4
	kind, actions := scenario.GroupCoordinator, onEach(opDescribe, resourceGroup, scenario.Shuffled(w.r, offsetGroups()))
	if w.r.OneIn(2) {
		kind, actions = scenario.TransactionCoordinator, onEach(opDescribe, resourceTxnID, scenario.Shuffled(w.r, transactionIDs()))
	}
	request := &protocol.FindCoordinatorRequest{KeyType: int8(kind)}
	version := w.chooseVersion(request, int16(kind), scenario.Latest)
	if *version < listSince {
		request.Key = actions[0].name
		return authCase{request: request, version: version, required: actions[:1]}
	}
	request.CoordinatorKeys = mapSlice(actions, func(n action) string { return n.name })
	return authCase{request: request, version: version, perResource: actions}
}

func (w *requestsRun) shareCases() []func() authCase {
	return []func() authCase{w.shareFetch, w.shareAcknowledge, w.describeShareOffsets, w.alterShareOffsets, w.deleteShareOffsets}
}

func (w *requestsRun) alterShareOffsetsRequest(names []string) *protocol.AlterShareGroupOffsetsRequest {
	w.count++
	return &protocol.AlterShareGroupOffsetsRequest{GroupId: shareGroup, Topics: mapSlice(names, func(name string) protocol.AlterShareGroupOffsetsRequestTopic {
		return protocol.AlterShareGroupOffsetsRequestTopic{TopicName: name, Partitions: []protocol.AlterShareGroupOffsetsRequestPartition{{StartOffset: w.count}}}
	})}
}

// initShareOffsets gives the share group a start offset in each permanent topic.
func (w *requestsRun) initShareOffsets() {
	w.r.Expect(scenario.CallCoordinator[protocol.Message](w.r, scenario.GroupCoordinator, shareGroup, w.alterShareOffsetsRequest(permanentTopics()), scenario.Latest))
}

// describeShareOffsetsRequest returns a request for the share group's offsets. Without names it
// requests all topics.
func describeShareOffsetsRequest(names ...string) protocol.Message {
	topics := mapSlice(names, func(name string) protocol.DescribeShareGroupOffsetsRequestTopic {
		return protocol.DescribeShareGroupOffsetsRequestTopic{TopicName: name, Partitions: []int32{0}}
	})
	return &protocol.DescribeShareGroupOffsetsRequest{Groups: []protocol.DescribeShareGroupOffsetsRequestGroup{{GroupId: shareGroup, Topics: topics}}}
}

// shareStartOffset describes the share group's start offset in a topic. It is an authCase.state
// function.
func (w *requestsRun) shareStartOffset(name string) string {
	response := scenario.CallCoordinator[*protocol.DescribeShareGroupOffsetsResponse](w.r, scenario.GroupCoordinator, shareGroup, describeShareOffsetsRequest(name), scenario.Latest)
	w.r.Expect(response)
	return fmt.Sprint(response.Groups[0].Topics[0].Partitions[0].StartOffset)
}

func (w *requestsRun) describeShareOffsets() authCase {
	names := w.chooseTopics(false)
	return authCase{request: describeShareOffsetsRequest(names...), required: []action{on(opDescribe, resourceGroup, shareGroup)}, perResource: onEach(opDescribe, resourceTopic, names)}
}

func (w *requestsRun) alterShareOffsets() authCase {
	names := w.chooseTopics(true)
	return authCase{
		request: w.alterShareOffsetsRequest(names), required: []action{on(opRead, resourceGroup, shareGroup)}, perResource: onEach(opRead, resourceTopic, names), state: w.shareStartOffset,
	}
}

func (w *requestsRun) deleteShareOffsets() authCase {
	w.initShareOffsets()
	names := w.chooseTopics(true)
	request := &protocol.DeleteShareGroupOffsetsRequest{GroupId: shareGroup, Topics: mapSlice(names, func(name string) protocol.DeleteShareGroupOffsetsRequestTopic {
		return protocol.DeleteShareGroupOffsetsRequestTopic{TopicName: name}
	})}
	return authCase{request: request, required: []action{on(opDelete, resourceGroup, shareGroup)}, perResource: onEach(opRead, resourceTopic, names), state: w.shareStartOffset}
}

// shareFetchRequest returns a non-blocking ShareFetch for the first partition of each topic.
func shareFetchRequest(r *scenario.Run, group, member string, epoch int32, names ...string) *protocol.ShareFetchRequest {
	return &protocol.ShareFetchRequest{
		GroupId: protocol.String(group), MemberId: protocol.String(member), ShareSessionEpoch: epoch, MaxBytes: 1 << 20, MaxRecords: 100, BatchSize: 100,
		Topics: mapSlice(names, func(name string) protocol.ShareFetchFetchTopic {
			return protocol.ShareFetchFetchTopic{TopicId: r.TopicID(name), Partitions: []protocol.ShareFetchFetchPartition{{}}}
		}),
	}
}

// acceptRequest returns a request that accepts the record at an offset in the first partition of
// each topic.
func acceptRequest(r *scenario.Run, group, member string, epoch int32, offset int64, names ...string) protocol.Message {
	const accept = 1
	batches := []protocol.ShareAcknowledgeAcknowledgementBatch{{FirstOffset: offset, LastOffset: offset, AcknowledgeTypes: []int8{accept}}}
	return &protocol.ShareAcknowledgeRequest{
		GroupId: protocol.String(group), MemberId: protocol.String(member), ShareSessionEpoch: epoch,
		Topics: mapSlice(names, func(name string) protocol.AcknowledgeTopic {
			return protocol.AcknowledgeTopic{TopicId: r.TopicID(name), Partitions: []protocol.AcknowledgePartition{{AcknowledgementBatches: batches}}}
		}),
	}
}

func (w *requestsRun) shareFetch() authCase {
	names := w.chooseTopics(true)
	return authCase{
		request: shareFetchRequest(w.r, w.group, w.user, 0, names...), mayOmitResults: true,
		required: []action{on(opRead, resourceGroup, w.group)}, perResource: onEach(opRead, resourceTopic, names),
	}
}

func (w *requestsRun) shareAcknowledge() authCase {
	q := w.shareFetch()
	w.checkCase(w.conn(), w.user, q) // this opens the share session
	q.request, q.mayOmitResults = acceptRequest(w.r, w.group, w.user, 1, 0, mapSlice(q.perResource, func(n action) string { return n.name })...), false
	return q
}

// streamsJoin returns the first heartbeat of a Streams application with one subtopology per source
// topic.
func streamsJoin(group, member string, sources []string) *protocol.StreamsGroupHeartbeatRequest {
	request := protocol.NewStreamsGroupHeartbeatRequest()
	request.GroupId, request.MemberId, request.RebalanceTimeoutMs, request.ProcessId = group, member, timeoutMs, protocol.String(member)
	none := []protocol.StreamsGroupHeartbeatRequestTaskIds{}
	request.ActiveTasks, request.StandbyTasks, request.WarmupTasks = none, none, none
	request.Topology = &protocol.StreamsGroupHeartbeatTopology{Subtopologies: mapSlice(sources, func(name string) protocol.StreamsGroupHeartbeatSubtopology {
		return protocol.StreamsGroupHeartbeatSubtopology{SubtopologyId: fmt.Sprint(slices.Index(sources, name)), SourceTopics: []string{name}}
	})}
	return request
}
