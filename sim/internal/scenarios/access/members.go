package access

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// Authorization is checked on every access, including for parked fetches, fetch sessions and
// members that have already joined a group.

func membersSetup(*scenario.Draws) scenario.Setup {
	return withAuthorizer(scenario.Setup{Brokers: 1}, false)
}

// membersRun has the users ann and bob consume the permanent topics while eve describes their
// groups.
type membersRun struct {
	aclModel
	userConns
}

func playMembers(r *scenario.Run) {
	w := &membersRun{aclModel{r: r}, userConns{run: r}}
	for _, name := range permanentTopics() {
		r.MakeTopic(name, 2)
	}
	for _, part := range scenario.Shuffled(r, []func(){w.regexSubscriptions, w.parkedFetch, w.fetchSession, w.shareGroup, w.streams}) {
		part()
	}
}

// setPermission creates or deletes the ACL that allows a user one action.
func (w *membersRun) setPermission(user string, n action, has bool) {
	w.r.Step("set permission %+v of %s to %t", n, user, has)
	if a := aclFor(user, allow, n); has {
		w.create(a)
	} else {
		w.delete(filterFor(a))
	}
}

// revoke revokes an action by deleting its ALLOW ACL or by adding a DENY ACL. It returns a function
// that restores the permission.
func (w *membersRun) revoke(user string, n action) (undo func()) {
	if w.r.OneIn(2) {
		w.setPermission(user, n, false)
		return func() { w.setPermission(user, n, true) }
	}
	w.create(aclFor(user, deny, n))
	return func() { w.delete(filterFor(aclFor(user, deny, n))) }
}

// consumer is a member of a consumer group that subscribes with a regular expression.
type consumer struct {
	user             string
	epoch            int32
	hasReportedOwned bool // later heartbeats omit the owned partitions, as Kafka's consumer does
	owned            []protocol.ConsumerGroupHeartbeatRequestTopicPartitions
}

const regexGroup = "matchers"

// regexSubscriptions checks that each member is assigned exactly the matching topics that it may
// describe.
func (w *membersRun) regexSubscriptions() {
	r, all := w.r, []*consumer{{user: "ann"}, {user: "bob"}}
	all = all[:r.Between(1, 2)]
	r.Coordinator(scenario.GroupCoordinator, regexGroup)
	for _, c := range all {
		w.setPermission(c.user, on(opRead, resourceGroup, regexGroup), true)
	}
	for range r.Between(6, 10) {
		w.reconcile(all) // so that the next change is the only one between two heartbeats
		user, n := scenario.Pick(r, all...).user, on(opDescribe, resourceTopic, scenario.Pick(r, permanentTopics()...))
		if w.setPermission(user, n, !slices.Contains(w.acls, aclFor(user, allow, n))); r.OneIn(8) {
			r.DiscardState(1)
		}
		r.Within(5*time.Second, func() string { return w.reconcile(all) })
		var seen []string
		for _, c := range all {
			for _, t := range c.owned {
				seen = append(seen, topicNames(r)[t.TopicId])
			}
		}
		w.checkGroupDescribe(regexGroup, seen, &protocol.ConsumerGroupDescribeRequest{GroupIds: []string{regexGroup}, IncludeAuthorizedOperations: true})
	}
}

// reconcile sends a heartbeat for every member and describes any mismatch in their assignments.
func (w *membersRun) reconcile(all []*consumer) string {
	for _, c := range all {
		w.heartbeat(c)
	}
	for _, name := range permanentTopics() {
		owned, wanted := 0, 0
		for _, c := range all {
			canDescribe := w.isAuthorized(c.user, on(opDescribe, resourceTopic, name))
			if canDescribe {
				wanted = 2
			}
			for _, t := range c.owned {
				if t.TopicId != w.r.TopicID(name) {
					continue
				}
				if owned += len(t.Partitions); !canDescribe {
					return fmt.Sprintf("%s is assigned partitions of %s, which it may not describe", c.user, name)
				}
			}
		}
		if owned != wanted {
			return fmt.Sprintf("members own %d partitions of %s, want %d", owned, name, wanted)
		}
	}
	return ""
}

// heartbeat sends heartbeats until the member has reported all of its owned partitions to the
// coordinator.
func (w *membersRun) heartbeat(c *consumer) {
	request := protocol.NewConsumerGroupHeartbeatRequest()
	request.GroupId, request.MemberId, request.MemberEpoch = regexGroup, c.user, c.epoch
	if c.epoch == 0 {
		request.SubscribedTopicRegex, request.RebalanceTimeoutMs = protocol.String("red|green|blue"), timeoutMs
	}
	if !c.hasReportedOwned {
		request.TopicPartitions, c.hasReportedOwned = append([]protocol.ConsumerGroupHeartbeatRequestTopicPartitions{}, c.owned...), true
	}
	response := requestWhenLoaded[*protocol.ConsumerGroupHeartbeatResponse](w.connOf(c.user, 1), request)
	w.r.Expect(response)
	if c.epoch = response.MemberEpoch; response.Assignment == nil {
		return
	}
	before := fmt.Sprint(c.owned)
	c.owned = mapSlice(response.Assignment.TopicPartitions, func(t protocol.ConsumerGroupHeartbeatResponseTopicPartitions) protocol.ConsumerGroupHeartbeatRequestTopicPartitions {
		return protocol.ConsumerGroupHeartbeatRequestTopicPartitions(t)
	})
	if c.hasReportedOwned = fmt.Sprint(c.owned) == before; !c.hasReportedOwned {
		w.heartbeat(c)
	}
}

// requestWhenLoaded retries the request while the coordinator is loading.
func requestWhenLoaded[T protocol.Message](c *scenario.Conn, request protocol.Message) T {
	return scenario.CallWithRetry[T](func() *scenario.Conn { return c }, request, scenario.Latest, protocol.ErrCoordinatorLoadInProgress, protocol.ErrNotCoordinator)
}

// checkGroupDescribe has eve describe a group with random permissions. The group is visible only if
// eve may describe all topics assigned to its members.
func (w *membersRun) checkGroupDescribe(group string, topics []string, request protocol.Message) {
	const eve = "eve"
	r := w.r
	w.delete(aclFilter{ResourceTypeFilter: filterAny, PatternTypeFilter: filterAny, PrincipalFilter: protocol.String("User:" + eve), Operation: filterAny, PermissionType: filterAny})
	actions := append(onEach(opDescribe, resourceTopic, scenario.Shuffled(r, permanentTopics())[r.Below(2):]), on(scenario.Pick[int8](r, opRead, opDelete, opDescribe), resourceGroup, group))
	w.create(mapSlice(actions, func(n action) acl { return aclFor(eve, allow, n) })...)
	r.Step("eve describes %s, whose members are assigned %v, with permissions %v", group, topics, actions)
	w.checkCase(w.connOf(eve, 1), eve, requiring(request, onEach(opDescribe, resourceTopic, topics)...))
	if response := requestWhenLoaded[protocol.Message](w.connOf(eve, 1), request); scenario.Code(response) == protocol.ErrNone {
		scenario.Same(r, "authorized operations of the group", reportedOperations(response), w.authorizedOperations(eve, resourceGroup, group))
	}
}

func reportedOperations(response protocol.Message) int32 {
	switch a := response.(type) {
	case *protocol.ConsumerGroupDescribeResponse:
		return a.Groups[0].AuthorizedOperations
	case *protocol.ShareGroupDescribeResponse:
		return a.Groups[0].AuthorizedOperations
	}
	return response.(*protocol.StreamsGroupDescribeResponse).Groups[0].AuthorizedOperations
}

// streams checks that a Streams application's changelog topic is created once the application is
// authorized to create it.
func (w *membersRun) streams() {
	const group, changelog = "counters", "counters-changelog"
	r, sources := w.r, scenario.Some(w.r, permanentTopics())
	r.Coordinator(scenario.GroupCoordinator, group)
	for _, n := range append(onEach(opDescribe, resourceTopic, sources), on(opRead, resourceGroup, group), on(opWrite, resourceTopic, changelog)) {
		w.setPermission("sam", n, true)
	}
	request := streamsJoin(group, "sam", sources)
	request.Topology.Subtopologies[0].StateChangelogTopics = []protocol.StreamsGroupHeartbeatTopicInfo{{Name: changelog}}
	for _, mayCreate := range []bool{false, true} {
		w.setPermission("sam", scenario.Pick(r, onCluster(opCreate), on(opCreate, resourceTopic, changelog)), mayCreate)
		r.Expect(requestWhenLoaded[protocol.Message](w.connOf("sam", 1), request))
		r.Sleep(time.Second)
		scenario.Same(r, "whether the changelog topic exists", r.Partition(changelog, 0) != nil, mayCreate)
		w.checkGroupDescribe(group, append([]string{changelog}, sources...), &protocol.StreamsGroupDescribeRequest{GroupIds: []string{group}, IncludeAuthorizedOperations: true})
	}
}
