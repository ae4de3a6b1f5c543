package access

import (
	"slices"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

func rulesSetup(d *scenario.Draws) scenario.Setup { return guarded(snapshotting(d), d.OneIn(3)) }

// nestedNames are those of topics, groups and transactional ids alike. They begin with each other, so that prefixes matter.
func nestedNames() []string { return []string{"a", "ab", "abc", "ac", "b"} }

// rulesWalk changes ACLs at random.
type rulesWalk struct {
	rules
	clients
	kinds []int8 // of the resources that most ACLs are about, so that ACLs meet
}

func playRules(r *scenario.Run) {
	w := &rulesWalk{rules{r: r}, clients{run: r}, scenario.Some(r, []int8{ofTopic, ofTopic, ofTopic, ofGroup, ofCluster, ofTransaction})}
	request := &protocol.CreateTopicsRequest{TimeoutMs: timeoutMs, Topics: each(nestedNames(), func(name string) protocol.CreatableTopic {
		return protocol.CreatableTopic{Name: name, NumPartitions: 1, ReplicationFactor: 1}
	})}
	r.Expect(scenario.Change[*protocol.CreateTopicsResponse](r, request, scenario.Latest))
	for range r.Between(20, 35) {
		if r.OneIn(14) {
			upset(r, w.change)
			for _, id := range r.Brokers() {
				w.describe(id, filter{ResourceTypeFilter: anything, PatternTypeFilter: anything, Operation: anything, PermissionType: anything})
				w.look(id)
			}
		}
		w.change()
		w.look(scenario.Pick(r, r.Serving()...))
		f := w.drawFilter()
		r.Step("describe the ACLs of %+v", f)
		w.describe(scenario.Pick(r, r.Serving()...), f)
	}
}

func (w *rulesWalk) change() {
	r := w.r
	if r.Below(24) < len(w.all) {
		filters := several(r, 3, w.drawFilter)
		r.Step("delete the ACLs of %+v", filters)
		w.delete(filters...)
		return
	}
	all := several(r, 5, w.drawRule)
	if r.OneIn(4) {
		all = append(all, all[0])
	}
	if r.OneIn(3) {
		all = scenario.Shuffled(r, append(all, w.spoil(w.drawRule())))
	}
	r.Step("create the ACLs %+v", all)
	w.create(all...)
}

// drawRule draws an ACL, which often has much in common with one that is there.
func (w *rulesWalk) drawRule() rule {
	r, kind := w.r, scenario.Pick(w.r, w.kinds...)
	a := rule{
		ResourceType: kind, ResourceName: scenario.Pick(r, append(nestedNames(), "*", "abcd")...), ResourcePatternType: scenario.Pick(r, literal, prefixed),
		Principal:      scenario.Pick(r, "User:ann", "User:ann", "User:ann", "User:bob", "User:*", "User:*", "Group:ann", "Group:*", "User:"+superUser),
		Host:           scenario.Pick(r, "*", "*", "*", r.ClientHost(), r.ClientHost(), r.ClientHost()+"0", "10.9.8.7"),
		Operation:      scenario.Pick(r, opAll, opWrite, scenario.Pick(r, operationsOf(kind)...), scenario.Pick(r, operationsOf(kind)...)),
		PermissionType: scenario.Pick(r, allow, allow, deny),
	}
	if len(w.all) > 0 && r.OneIn(3) {
		like := scenario.Pick(r, w.all...)
		a.ResourceType, a.Principal, a.Operation = like.ResourceType, like.Principal, scenario.Pick(r, like.Operation, like.Operation, a.Operation)
		a.ResourceName = scenario.Pick(r, like.ResourceName, a.ResourceName)
	}
	if a.ResourceType == ofCluster {
		a.ResourceName = clusterName
	}
	if a.ResourceName == "*" && a.PermissionType == allow {
		a.ResourcePatternType = literal // no topic begins with a star
	}
	return a
}

// spoil makes one field of an ACL wrong.
func (w *rulesWalk) spoil(a rule) rule {
	switch r := w.r; r.Below(7) {
	case 0:
		a.ResourceType = scenario.Pick(r, 0, anything, kindMax+1)
	case 1:
		a.ResourcePatternType = scenario.Pick(r, 0, anything, matching)
	case 2:
		a.Operation = scenario.Pick(r, 0, anything, operationMax+1)
	case 3:
		a.PermissionType = scenario.Pick(r, 0, anything)
	case 4:
		a.ResourceName = ""
	case 5:
		a.ResourceType, a.ResourceName = ofCluster, "another-cluster"
	case 6:
		a.Principal = "ann"
	}
	return a
}

// drawFilter draws a filter that leaves some fields of an ACL open.
func (w *rulesWalk) drawFilter() filter {
	r, a := w.r, w.drawRule()
	if len(w.all) > 0 && !r.OneIn(5) {
		a = scenario.Pick(r, w.all...)
	}
	f, rarely := filterFor(a), r.Between(2, 5)
	numbers := []*int8{&f.ResourceTypeFilter, &f.PatternTypeFilter, &f.Operation, &f.PermissionType}
	for _, field := range numbers {
		if r.OneIn(rarely) {
			*field = anything
		}
	}
	if r.OneIn(3) {
		f.PatternTypeFilter, f.ResourceNameFilter = matching, protocol.String(scenario.Pick(r, nestedNames()...))
	}
	for _, field := range []*protocol.NullString{&f.ResourceNameFilter, &f.PrincipalFilter, &f.HostFilter} {
		if r.OneIn(rarely) {
			*field = protocol.NullString{}
		}
	}
	if r.OneIn(12) {
		*scenario.Pick(r, numbers...) = 0
	}
	return f
}

// look has a user find out what it may do at a broker.
func (w *rulesWalk) look(broker int32) {
	r, names := w.r, nestedNames()
	user := scenario.Pick(r, "ann", "ann", "ann", "ann", "bob", "anna", superUser)
	r.Step("%s asks broker %d what it may do, and the ACLs are %v", user, broker, w.all)
	c := w.of(user, broker)
	w.judgeOperations(c, user, names)
	w.judge(c, user, w.initProducer(user))
	w.judge(c, user, question{request: &protocol.DescribeTransactionsRequest{TransactionalIds: names}, rows: onEach(opDescribe, ofTransaction, names)})
	w.judge(c, user, question{request: &protocol.DescribeGroupsRequest{Groups: names}, rows: onEach(opDescribe, ofGroup, names)})
	w.judge(c, user, question{request: &protocol.DeleteGroupsRequest{GroupsNames: names}, rows: onEach(opDelete, ofGroup, names)})
	w.judge(c, user, describeConfigs(scenario.TopicSettings, onEach(opDescribeConfigs, ofTopic, names)))
}

// initProducer asks for the id of an idempotent producer. That takes the right to write to some topic, or IdempotentWrite.
func (m *rules) initProducer(user string) question {
	q := question{request: protocol.NewInitProducerIdRequest()}
	if q.request.(*protocol.InitProducerIdRequest).TransactionalId = (protocol.NullString{}); !m.mayWriteAny(user) {
		q.gates = []right{onCluster(opIdempotentWrite)}
	}
	return q
}

// judgeOperations compares the authorized operations of the cluster, and of topics that exist.
func (m *rules) judgeOperations(c *scenario.Conn, user string, topics []string) {
	r, ofAll := m.r, int32(0)
	if m.may(user, onCluster(opDescribe)) {
		ofAll = m.operations(user, ofCluster, clusterName)
	}
	cluster := protocol.NewDescribeClusterRequest()
	cluster.IncludeClusterAuthorizedOperations = true
	described := scenario.Ask[*protocol.DescribeClusterResponse](c, cluster, r.Version(cluster, 0, scenario.Latest))
	scenario.Same(r, "the authorized operations in DescribeCluster", described.ClusterAuthorizedOperations, ofAll)

	const lastWithCluster = 10
	request := &protocol.MetadataRequest{IncludeTopicAuthorizedOperations: true}
	version := r.Version(request, 8, scenario.Latest)
	request.IncludeClusterAuthorizedOperations = version <= lastWithCluster
	answer := scenario.Ask[*protocol.MetadataResponse](c, request, version)
	if version <= lastWithCluster {
		scenario.Same(r, "the authorized operations of the cluster in Metadata", answer.ClusterAuthorizedOperations, ofAll)
	}
	for _, name := range topics {
		at := slices.IndexFunc(answer.Topics, func(t protocol.MetadataResponseTopic) bool { return t.Name.Value == name })
		if scenario.Same(r, "whether Metadata lists "+name, at >= 0, m.serves(user, on(opDescribe, ofTopic, name))); at >= 0 {
			scenario.Same(r, "the authorized operations of topic "+name, answer.Topics[at].TopicAuthorizedOperations, m.operations(user, ofTopic, name))
		}
	}
}
