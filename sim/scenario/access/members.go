package access

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// Rights count at each look: also for fetches that wait, for sessions, and for members that have joined.

func membersSetup(*scenario.Draws) scenario.Setup { return guarded(scenario.Setup{Brokers: 1}, false) }

// members has the users ann and bob work with the lasting topics, while eve looks at their groups.
type members struct {
	rules
	clients
}

func playMembers(r *scenario.Run) {
	w := &members{rules{r: r}, clients{run: r}}
	for _, name := range lastingTopics() {
		r.MakeTopic(name, 2)
	}
	for _, passage := range scenario.Shuffled(r, []func(){w.expressions, w.waitingFetch, w.fetchSession, w.shares, w.streams}) {
		passage()
	}
}

// set gives a user the ACL for one right, or takes it away.
func (w *members) set(user string, n right, has bool) {
	w.r.Step("the right %+v of %s: %t", n, user, has)
	if a := ruleFor(user, allow, n); has {
		w.create(a)
	} else {
		w.delete(filterFor(a))
	}
}

// restrict takes a right away, by deleting its ACL or by one that denies. It returns what gives the right back.
func (w *members) restrict(user string, n right) (undo func()) {
	if w.r.OneIn(2) {
		w.set(user, n, false)
		return func() { w.set(user, n, true) }
	}
	w.create(ruleFor(user, deny, n))
	return func() { w.delete(filterFor(ruleFor(user, deny, n))) }
}

// consumer is a member of a consumer group that subscribes with a regular expression.
type consumer struct {
	user    string
	epoch   int32
	hasTold bool // what it owns; later heartbeats leave that out, as those of Kafka's consumers do
	owned   []protocol.ConsumerGroupHeartbeatRequestTopicPartitions
}

const expressionsGroup = "matchers"

// expressions has each member get the topics that it may describe, and no others.
func (w *members) expressions() {
	r, all := w.r, []*consumer{{user: "ann"}, {user: "bob"}}
	all = all[:r.Between(1, 2)]
	r.Coordinator(scenario.OfGroup, expressionsGroup)
	for _, c := range all {
		w.set(c.user, on(opRead, ofGroup, expressionsGroup), true)
	}
	for range r.Between(6, 10) {
		w.reconcile(all) // so the next change is the only one between two heartbeats
		user, n := scenario.Pick(r, all...).user, on(opDescribe, ofTopic, scenario.Pick(r, lastingTopics()...))
		if w.set(user, n, !slices.Contains(w.all, ruleFor(user, allow, n))); r.OneIn(8) {
			r.Shake(1)
		}
		r.Within(5*time.Second, func() string { return w.reconcile(all) })
		var seen []string
		for _, c := range all {
			for _, t := range c.owned {
				seen = append(seen, topicNames(r)[t.TopicId])
			}
		}
		w.judgeDescribed(expressionsGroup, seen, &protocol.ConsumerGroupDescribeRequest{GroupIds: []string{expressionsGroup}, IncludeAuthorizedOperations: true})
	}
}

// reconcile has all members send a heartbeat, and says what is wrong with their assignments.
func (w *members) reconcile(all []*consumer) string {
	for _, c := range all {
		w.heartbeat(c)
	}
	for _, name := range lastingTopics() {
		owned, wanted := 0, 0
		for _, c := range all {
			sees := w.may(c.user, on(opDescribe, ofTopic, name))
			if sees {
				wanted = 2
			}
			for _, t := range c.owned {
				if t.TopicId != w.r.TopicID(name) {
					continue
				}
				if owned += len(t.Partitions); !sees {
					return fmt.Sprintf("%s has partitions of %s, and may not describe it", c.user, name)
				}
			}
		}
		if owned != wanted {
			return fmt.Sprintf("the members have %d partitions of %s, and right is %d", owned, name, wanted)
		}
	}
	return ""
}

// heartbeat is repeated until the member has told the coordinator of all that it owns.
func (w *members) heartbeat(c *consumer) {
	request := protocol.NewConsumerGroupHeartbeatRequest()
	request.GroupId, request.MemberId, request.MemberEpoch = expressionsGroup, c.user, c.epoch
	if c.epoch == 0 {
		request.SubscribedTopicRegex, request.RebalanceTimeoutMs = protocol.String("red|green|blue"), timeoutMs
	}
	if !c.hasTold {
		request.TopicPartitions, c.hasTold = append([]protocol.ConsumerGroupHeartbeatRequestTopicPartitions{}, c.owned...), true
	}
	answer := askLoaded[*protocol.ConsumerGroupHeartbeatResponse](w.of(c.user, 1), request)
	w.r.Expect(answer)
	if c.epoch = answer.MemberEpoch; answer.Assignment == nil {
		return
	}
	before := fmt.Sprint(c.owned)
	c.owned = each(answer.Assignment.TopicPartitions, func(t protocol.ConsumerGroupHeartbeatResponseTopicPartitions) protocol.ConsumerGroupHeartbeatRequestTopicPartitions {
		return protocol.ConsumerGroupHeartbeatRequestTopicPartitions(t)
	})
	if c.hasTold = fmt.Sprint(c.owned) == before; !c.hasTold {
		w.heartbeat(c)
	}
}

// askLoaded asks again while the coordinator reads its log.
func askLoaded[T protocol.Message](c *scenario.Conn, request protocol.Message) T {
	return scenario.AskAgain[T](func() *scenario.Conn { return c }, request, scenario.Latest, protocol.ErrCoordinatorLoadInProgress, protocol.ErrNotCoordinator)
}

// judgeDescribed has eve describe a group with drawn rights. It is shown only if eve may describe all topics that its members have.
func (w *members) judgeDescribed(group string, topics []string, request protocol.Message) {
	const eve = "eve"
	r := w.r
	w.delete(filter{ResourceTypeFilter: anything, PatternTypeFilter: anything, PrincipalFilter: protocol.String("User:" + eve), Operation: anything, PermissionType: anything})
	rights := append(onEach(opDescribe, ofTopic, scenario.Shuffled(r, lastingTopics())[r.Below(2):]), on(scenario.Pick(r, operationsOf(ofGroup)...), ofGroup, group))
	w.create(each(rights, func(n right) rule { return ruleFor(eve, allow, n) })...)
	r.Step("eve describes %s, whose members have %v, with the rights %v", group, topics, rights)
	w.judge(w.of(eve, 1), eve, gated(request, onEach(opDescribe, ofTopic, topics)...))
	if answer := askLoaded[protocol.Message](w.of(eve, 1), request); scenario.Code(answer) == protocol.ErrNone {
		scenario.Same(r, "the authorized operations of the group", toldOperations(answer), w.operations(eve, ofGroup, group))
	}
}

func toldOperations(answer protocol.Message) int32 {
	switch a := answer.(type) {
	case *protocol.ConsumerGroupDescribeResponse:
		return a.Groups[0].AuthorizedOperations
	case *protocol.ShareGroupDescribeResponse:
		return a.Groups[0].AuthorizedOperations
	}
	return answer.(*protocol.StreamsGroupDescribeResponse).Groups[0].AuthorizedOperations
}

// streams has the changelog topic of an application made once the application may create it.
func (w *members) streams() {
	const group, changelog = "counters", "counters-changelog"
	r, sources := w.r, scenario.Some(w.r, lastingTopics())
	r.Coordinator(scenario.OfGroup, group)
	for _, n := range append(onEach(opDescribe, ofTopic, sources), on(opRead, ofGroup, group), on(opWrite, ofTopic, changelog)) {
		w.set("sam", n, true)
	}
	request := streamsJoin(group, "sam", sources)
	request.Topology.Subtopologies[0].StateChangelogTopics = []protocol.StreamsGroupHeartbeatTopicInfo{{Name: changelog}}
	for _, mayCreate := range []bool{false, true} {
		w.set("sam", scenario.Pick(r, onCluster(opCreate), on(opCreate, ofTopic, changelog)), mayCreate)
		r.Expect(askLoaded[protocol.Message](w.of("sam", 1), request))
		r.Sleep(time.Second)
		scenario.Same(r, "whether the changelog topic exists", r.Partition(changelog, 0) != nil, mayCreate)
		w.judgeDescribed(group, append([]string{changelog}, sources...), &protocol.StreamsGroupDescribeRequest{GroupIds: []string{group}, IncludeAuthorizedOperations: true})
	}
}
