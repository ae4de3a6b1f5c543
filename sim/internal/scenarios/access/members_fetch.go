package access

import (
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// checkFetch checks that a fetch either returned records or was denied for its only topic, as
// expected.
func (w *membersRun) checkFetch(response protocol.Message, isAllowed bool) {
	wanted, hasRecords := protocol.ErrTopicAuthorizationFailed, false
	if isAllowed {
		wanted = protocol.ErrNone
	}
	for _, f := range flattenResponse(response, nil) {
		hasRecords = hasRecords || f.sensitiveField != ""
	}
	w.r.Expect(response, wanted)
	scenario.Same(w.r, "whether the fetch returns records", hasRecords, isAllowed)
}

// grantReadAndPoll grants a user Read on a topic and returns a fetch that waits at the topic's end.
func (w *membersRun) grantReadAndPoll(user string) (reads action, request *protocol.FetchRequest) {
	r, name := w.r, scenario.Pick(w.r, permanentTopics()...)
	reads = on(opRead, resourceTopic, name)
	w.setPermission(user, reads, true)
	request = r.FetchRequest(name, 1, r.Offset(name, 1, scenario.End, false))
	request.MinBytes, request.MaxWaitMs = 1, 2000
	return reads, request
}

// parkedFetch revokes Read while a fetch is waiting for records.
func (w *membersRun) parkedFetch() {
	r := w.r
	reads, request := w.grantReadAndPoll("fay")
	sent := w.connOf("fay", 1).Send(request, r.Version(request, 0, scenario.Latest))
	r.Sleep(100 * time.Millisecond)
	w.revoke("fay", reads)
	r.Write(reads.name, 1, r.Values("secret"))
	w.checkFetch(scenario.Await[protocol.Message](sent), false)
}

// fetchSession revokes and restores Read while the partition is in a fetch session.
func (w *membersRun) fetchSession() {
	r, c := w.r, w.connOf("sue", 1)
	reads, request := w.grantReadAndPoll("sue")
	version := r.Version(request, 7, scenario.Latest)
	r.Write(reads.name, 1, r.Values("open"))
	request.SessionEpoch = 0
	first := scenario.Call[*protocol.FetchResponse](c, request, version)
	w.checkFetch(first, true)
	request.SessionId, request.Topics = first.SessionId, nil
	undo := w.revoke("sue", reads)
	r.Write(reads.name, 1, r.Values("secret"))
	request.SessionEpoch++
	w.checkFetch(scenario.Call[protocol.Message](c, request, version), false)
	undo()
	request.SessionEpoch++
	w.checkFetch(scenario.Call[protocol.Message](c, request, version), true)
}

// joinShareGroup joins a share group that reads from the earliest offset, and waits for an
// assignment.
func joinShareGroup(r *scenario.Run, c *scenario.Conn, member, topic string) {
	r.Set(scenario.GroupSettings, shareGroup, "share.auto.offset.reset", "earliest")
	r.Coordinator(scenario.GroupCoordinator, shareGroup)
	request := &protocol.ShareGroupHeartbeatRequest{GroupId: shareGroup, MemberId: member, SubscribedTopicNames: []string{topic}}
	r.Within(scenario.RecoveryTimeout, func() string {
		response := requestWhenLoaded[*protocol.ShareGroupHeartbeatResponse](c, request)
		r.Expect(response)
		if request.MemberEpoch = response.MemberEpoch; response.Assignment == nil || len(response.Assignment.TopicPartitions) == 0 {
			return "the share group member has no assignment"
		}
		return ""
	})
}

// shareGroup revokes Read from a share consumer that has acquired a record. The consumer can
// neither acknowledge that record nor fetch more.
func (w *membersRun) shareGroup() {
	const user = "sid"
	r, c, name := w.r, w.connOf(user, 1), scenario.Pick(w.r, permanentTopics()...)
	reads, epoch := on(opRead, resourceTopic, name), int32(-1)
	next := func() int32 { epoch++; return epoch }
	fetch := func(names ...string) protocol.Message {
		request := shareFetchRequest(r, shareGroup, user, next(), names...)
		request.MinBytes, request.MaxWaitMs = 1, 2000
		return scenario.Call[protocol.Message](c, request, r.Version(request, 0, scenario.Latest))
	}
	w.setPermission(user, reads, true)
	w.setPermission(user, on(opRead, resourceGroup, shareGroup), true)
	joinShareGroup(r, c, user, name)
	w.checkGroupDescribe(shareGroup, []string{name}, &protocol.ShareGroupDescribeRequest{GroupIds: []string{shareGroup}, IncludeAuthorizedOperations: true})
	held := r.Write(name, 0, r.Values("open"))
	w.checkFetch(fetch(name), true)
	undo := w.revoke(user, reads)
	r.Expect(scenario.Call[protocol.Message](c, acceptRequest(r, shareGroup, user, next(), held, name), scenario.Latest), protocol.ErrTopicAuthorizationFailed)
	undo()
	r.Expect(scenario.Call[protocol.Message](c, acceptRequest(r, shareGroup, user, next(), held, name), scenario.Latest))
	undo = w.revoke(user, reads)
	r.Write(name, 0, r.Values("secret"))
	w.checkFetch(fetch(), false)
	undo()
	w.checkFetch(fetch(name), true)
}
