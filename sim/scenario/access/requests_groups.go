package access

import (
	"fmt"
	"slices"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// Most requests here are of members that the groups do not know. Rights are looked at before that.
const nobody = "nobody"

func (w *table) groupQuestions() []func() question {
	asMember := func(request protocol.Message, seen ...string) question {
		return gated(request, append([]right{on(opRead, ofGroup, w.group)}, onEach(opDescribe, ofTopic, seen)...)...)
	}
	describes := func(request func(groups []string) protocol.Message) func() question {
		return func() question {
			groups := scenario.Some(w.r, append(offsetGroups(), shareGroup))
			return question{request: request(groups), rows: onEach(opDescribe, ofGroup, groups)}
		}
	}
	return []func() question{
		w.commit, w.fetchOffsets, w.fetchOffsetsOfGroups, w.deleteOffsets, w.deleteGroups, w.findCoordinator, w.findCoordinator,
		func() question {
			return asMember(&protocol.JoinGroupRequest{
				GroupId: w.group, MemberId: nobody, SessionTimeoutMs: timeoutMs, RebalanceTimeoutMs: timeoutMs, ProtocolType: "consumer",
				Protocols: []protocol.JoinGroupRequestProtocol{{Name: "range", Metadata: []byte{}}},
			})
		},
		func() question { return asMember(&protocol.SyncGroupRequest{GroupId: w.group, MemberId: nobody}) },
		func() question { return asMember(&protocol.HeartbeatRequest{GroupId: w.group, MemberId: nobody}) },
		func() question {
			const listSince = 3
			request := &protocol.LeaveGroupRequest{GroupId: w.group, MemberId: nobody}
			q := asMember(request)
			if q.version = w.versionOf(request, 0, scenario.Latest); *q.version >= listSince {
				request.MemberId, request.Members = "", []protocol.MemberIdentity{{MemberId: nobody}}
			}
			return q
		},
		func() question {
			request := protocol.NewConsumerGroupHeartbeatRequest()
			request.GroupId, request.MemberId, request.MemberEpoch, request.SubscribedTopicNames = w.group, nobody, 1, w.topics(false)
			return asMember(request, request.SubscribedTopicNames...)
		},
		func() question {
			request := &protocol.ShareGroupHeartbeatRequest{GroupId: w.group, MemberId: nobody, MemberEpoch: 1, SubscribedTopicNames: w.topics(false)}
			return asMember(request, request.SubscribedTopicNames...)
		},
		func() question {
			names := w.topics(false)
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

func (w *table) commitRequest(names []string) *protocol.OffsetCommitRequest {
	w.count++
	request := protocol.NewOffsetCommitRequest()
	request.GroupId, request.Topics = w.group, each(names, func(name string) protocol.OffsetCommitRequestTopic {
		return protocol.OffsetCommitRequestTopic{
			Name: name, TopicId: w.idOf(name), Partitions: []protocol.OffsetCommitRequestPartition{{CommittedOffset: w.count, CommittedLeaderEpoch: -1}},
		}
	})
	return request
}

// commitAll gives the group an offset in each lasting topic.
func (w *table) commitAll() {
	w.r.Expect(scenario.AskCoordinator[protocol.Message](w.r, scenario.OfGroup, w.group, w.commitRequest(lastingTopics()), scenario.Latest))
}

// offsetsRequest asks for the offsets of a group, before version 8. Without names it asks for all.
func offsetsRequest(group string, names ...string) *protocol.OffsetFetchRequest {
	return &protocol.OffsetFetchRequest{GroupId: group, Topics: each(names, func(name string) protocol.OffsetFetchRequestTopic {
		return protocol.OffsetFetchRequestTopic{Name: name, PartitionIndexes: []int32{0}}
	})}
}

const offsetGroupsSince = 8

// committed is the state that is a group's offset in a topic, and whether a transaction is about to change it.
func (w *table) committed(group, name string) string {
	request := offsetsRequest(group, name)
	request.RequireStable = true
	return fmt.Sprint(scenario.Ask[*protocol.OffsetFetchResponse](w.r.Any(), request, offsetGroupsSince-1).Topics)
}

func (w *table) offsetIn(name string) string { return w.committed(w.group, name) }

func (w *table) commit() question {
	version := w.versionOf(&protocol.OffsetCommitRequest{}, 0, scenario.Latest)
	names := w.topics(*version >= offsetIDsSince)
	return question{
		request: w.commitRequest(names), version: version, state: w.offsetIn,
		gates: []right{on(opRead, ofGroup, w.group)}, rows: onEach(opRead, ofTopic, names),
	}
}

// inGroups returns a request for offsets as versions from 8 on have it.
func (w *table) inGroups(groups, names []string) *protocol.OffsetFetchRequest {
	return &protocol.OffsetFetchRequest{Groups: each(groups, func(group string) protocol.OffsetFetchRequestGroup {
		return protocol.OffsetFetchRequestGroup{GroupId: group, MemberEpoch: -1, Topics: each(names, func(name string) protocol.OffsetFetchRequestTopics {
			return protocol.OffsetFetchRequestTopics{Name: name, TopicId: w.idOf(name), PartitionIndexes: []int32{0}}
		})}
	})}
}

// offsetsIn returns the request for the group's offsets that fits a version.
func (w *table) offsetsIn(version int16, names []string) protocol.Message {
	if version >= offsetGroupsSince {
		return w.inGroups([]string{w.group}, names)
	}
	return offsetsRequest(w.group, names...)
}

func (w *table) fetchOffsets() question {
	version := w.versionOf(&protocol.OffsetFetchRequest{}, 0, scenario.Latest)
	names := w.topics(*version >= offsetIDsSince)
	return question{
		request: w.offsetsIn(*version, names), version: version,
		gates: []right{on(opDescribe, ofGroup, w.group)}, rows: onEach(opDescribe, ofTopic, names),
	}
}

func (w *table) fetchOffsetsOfGroups() question {
	groups := scenario.Shuffled(w.r, offsetGroups())
	request := w.inGroups(groups, nil)
	return question{request: request, version: w.versionOf(request, offsetGroupsSince, scenario.Latest), rows: onEach(opDescribe, ofGroup, groups)}
}

func (w *table) deleteOffsets() question {
	w.commitAll()
	names := w.topics(true)
	request := &protocol.OffsetDeleteRequest{GroupId: w.group, Topics: each(names, func(name string) protocol.OffsetDeleteRequestTopic {
		return protocol.OffsetDeleteRequestTopic{Name: name, Partitions: []protocol.OffsetDeleteRequestPartition{{}}}
	})}
	return question{request: request, gates: []right{on(opDelete, ofGroup, w.group)}, rows: onEach(opRead, ofTopic, names), state: w.offsetIn}
}

func (w *table) deleteGroups() question {
	groups := scenario.Shuffled(w.r, offsetGroups())
	for _, w.group = range groups {
		w.commitAll()
	}
	return question{
		request: &protocol.DeleteGroupsRequest{GroupsNames: groups}, rows: onEach(opDelete, ofGroup, groups),
		state: func(group string) string { return w.committed(group, lastingTopics()[0]) },
	}
}

func (w *table) findCoordinator() question {
	const listSince = 4
	kind, rights := scenario.OfGroup, onEach(opDescribe, ofGroup, scenario.Shuffled(w.r, offsetGroups()))
	if w.r.OneIn(2) {
		kind, rights = scenario.OfTransaction, onEach(opDescribe, ofTransaction, scenario.Shuffled(w.r, transactionIDs()))
	}
	request := &protocol.FindCoordinatorRequest{KeyType: int8(kind)}
	version := w.versionOf(request, int16(kind), scenario.Latest)
	if *version < listSince {
		request.Key = rights[0].name
		return question{request: request, version: version, gates: rights[:1]}
	}
	request.CoordinatorKeys = each(rights, func(n right) string { return n.name })
	return question{request: request, version: version, rows: rights}
}

func (w *table) shareQuestions() []func() question {
	return []func() question{w.shareFetch, w.shareAcknowledge, w.describeShares, w.alterShares, w.deleteShares}
}

func (w *table) alterSharesRequest(names []string) *protocol.AlterShareGroupOffsetsRequest {
	w.count++
	return &protocol.AlterShareGroupOffsetsRequest{GroupId: shareGroup, Topics: each(names, func(name string) protocol.AlterShareGroupOffsetsRequestTopic {
		return protocol.AlterShareGroupOffsetsRequestTopic{TopicName: name, Partitions: []protocol.AlterShareGroupOffsetsRequestPartition{{StartOffset: w.count}}}
	})}
}

// beginShares gives the share group a start in each lasting topic.
func (w *table) beginShares() {
	w.r.Expect(scenario.AskCoordinator[protocol.Message](w.r, scenario.OfGroup, shareGroup, w.alterSharesRequest(lastingTopics()), scenario.Latest))
}

// sharesRequest asks where the share group stands. Without names it asks for all topics.
func sharesRequest(names ...string) protocol.Message {
	topics := each(names, func(name string) protocol.DescribeShareGroupOffsetsRequestTopic {
		return protocol.DescribeShareGroupOffsetsRequestTopic{TopicName: name, Partitions: []int32{0}}
	})
	return &protocol.DescribeShareGroupOffsetsRequest{Groups: []protocol.DescribeShareGroupOffsetsRequestGroup{{GroupId: shareGroup, Topics: topics}}}
}

// shareStart is the state that is where the share group stands in a topic.
func (w *table) shareStart(name string) string {
	answer := scenario.AskCoordinator[*protocol.DescribeShareGroupOffsetsResponse](w.r, scenario.OfGroup, shareGroup, sharesRequest(name), scenario.Latest)
	w.r.Expect(answer)
	return fmt.Sprint(answer.Groups[0].Topics[0].Partitions[0].StartOffset)
}

func (w *table) describeShares() question {
	names := w.topics(false)
	return question{request: sharesRequest(names...), gates: []right{on(opDescribe, ofGroup, shareGroup)}, rows: onEach(opDescribe, ofTopic, names)}
}

func (w *table) alterShares() question {
	names := w.topics(true)
	return question{
		request: w.alterSharesRequest(names), gates: []right{on(opRead, ofGroup, shareGroup)}, rows: onEach(opRead, ofTopic, names), state: w.shareStart,
	}
}

func (w *table) deleteShares() question {
	w.beginShares()
	names := w.topics(true)
	request := &protocol.DeleteShareGroupOffsetsRequest{GroupId: shareGroup, Topics: each(names, func(name string) protocol.DeleteShareGroupOffsetsRequestTopic {
		return protocol.DeleteShareGroupOffsetsRequestTopic{TopicName: name}
	})}
	return question{request: request, gates: []right{on(opDelete, ofGroup, shareGroup)}, rows: onEach(opRead, ofTopic, names), state: w.shareStart}
}

// shareFetchRequest returns a fetch that does not wait, from the first partition of each topic.
func shareFetchRequest(r *scenario.Run, group, member string, epoch int32, names ...string) *protocol.ShareFetchRequest {
	return &protocol.ShareFetchRequest{
		GroupId: protocol.String(group), MemberId: protocol.String(member), ShareSessionEpoch: epoch, MaxBytes: 1 << 20, MaxRecords: 100, BatchSize: 100,
		Topics: each(names, func(name string) protocol.ShareFetchFetchTopic {
			return protocol.ShareFetchFetchTopic{TopicId: r.TopicID(name), Partitions: []protocol.ShareFetchFetchPartition{{}}}
		}),
	}
}

// acceptRequest accepts the record at an offset in the first partition of each topic.
func acceptRequest(r *scenario.Run, group, member string, epoch int32, offset int64, names ...string) protocol.Message {
	const accept = 1
	batches := []protocol.ShareAcknowledgeAcknowledgementBatch{{FirstOffset: offset, LastOffset: offset, AcknowledgeTypes: []int8{accept}}}
	return &protocol.ShareAcknowledgeRequest{
		GroupId: protocol.String(group), MemberId: protocol.String(member), ShareSessionEpoch: epoch,
		Topics: each(names, func(name string) protocol.AcknowledgeTopic {
			return protocol.AcknowledgeTopic{TopicId: r.TopicID(name), Partitions: []protocol.AcknowledgePartition{{AcknowledgementBatches: batches}}}
		}),
	}
}

func (w *table) shareFetch() question {
	names := w.topics(true)
	return question{
		request: shareFetchRequest(w.r, w.group, w.user, 0, names...), sparse: true,
		gates: []right{on(opRead, ofGroup, w.group)}, rows: onEach(opRead, ofTopic, names),
	}
}

func (w *table) shareAcknowledge() question {
	q := w.shareFetch()
	w.judge(w.conn(), w.user, q) // which begins the session
	q.request, q.sparse = acceptRequest(w.r, w.group, w.user, 1, 0, each(q.rows, func(n right) string { return n.name })...), false
	return q
}

// streamsJoin returns the first heartbeat of an application with one subtopology for each topic that it reads.
func streamsJoin(group, member string, sources []string) *protocol.StreamsGroupHeartbeatRequest {
	request := protocol.NewStreamsGroupHeartbeatRequest()
	request.GroupId, request.MemberId, request.RebalanceTimeoutMs, request.ProcessId = group, member, timeoutMs, protocol.String(member)
	none := []protocol.StreamsGroupHeartbeatRequestTaskIds{}
	request.ActiveTasks, request.StandbyTasks, request.WarmupTasks = none, none, none
	request.Topology = &protocol.StreamsGroupHeartbeatTopology{Subtopologies: each(sources, func(name string) protocol.StreamsGroupHeartbeatSubtopology {
		return protocol.StreamsGroupHeartbeatSubtopology{SubtopologyId: fmt.Sprint(slices.Index(sources, name)), SourceTopics: []string{name}}
	})}
	return request
}
