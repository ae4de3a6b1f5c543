package access

import (
	"slices"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/sim/scenario"
)

func aclsSetup(d *scenario.Draws) scenario.Setup {
	return withAuthorizer(withFrequentSnapshots(d), d.OneIn(3))
}

// nestedNames returns the names used for topics, groups and transactional IDs. Some are prefixes of
// others, to exercise prefixed ACLs.
func nestedNames() []string { return []string{"a", "ab", "abc", "ac", "b"} }

// aclWalk changes ACLs at random.
type aclWalk struct {
	aclModel
	userConns
	kinds []int8 // the resource types that most ACLs use, so that ACLs overlap
}

func playACLs(r *scenario.Run) {
	w := &aclWalk{aclModel{r: r}, userConns{run: r}, scenario.Some(r, []int8{resourceTopic, resourceTopic, resourceTopic, resourceGroup, resourceCluster, resourceTxnID})}
	request := &protocol.CreateTopicsRequest{TimeoutMs: timeoutMs, Topics: mapSlice(nestedNames(), func(name string) protocol.CreatableTopic {
		return protocol.CreatableTopic{Name: name, NumPartitions: 1, ReplicationFactor: 1}
	})}
	r.Expect(scenario.CallController[*protocol.CreateTopicsResponse](r, request, scenario.Latest))
	for range r.Between(20, 35) {
		if r.OneIn(14) {
			disruptNode(r, w.change)
			for _, id := range r.Brokers() {
				w.describe(id, aclFilter{ResourceTypeFilter: filterAny, PatternTypeFilter: filterAny, Operation: filterAny, PermissionType: filterAny})
				w.checkUserAccess(id)
			}
		}
		w.change()
		w.checkUserAccess(scenario.Pick(r, r.Serving()...))
		f := w.randomFilter()
		r.Step("describe ACLs matching %+v", f)
		w.describe(scenario.Pick(r, r.Serving()...), f)
	}
}

func (w *aclWalk) change() {
	r := w.r
	if r.Below(24) < len(w.acls) {
		filters := randomList(r, 3, w.randomFilter)
		r.Step("delete ACLs matching %+v", filters)
		w.delete(filters...)
		return
	}
	all := randomList(r, 5, w.randomACL)
	if r.OneIn(4) {
		all = append(all, all[0])
	}
	if r.OneIn(3) {
		all = scenario.Shuffled(r, append(all, w.invalidate(w.randomACL())))
	}
	r.Step("create ACLs %+v", all)
	w.create(all...)
}

// randomACL returns a random ACL, which is often a variation of an existing one.
func (w *aclWalk) randomACL() acl {
	r, kind := w.r, scenario.Pick(w.r, w.kinds...)
	a := acl{
		ResourceType: kind, ResourceName: scenario.Pick(r, append(nestedNames(), "*", "abcd")...), ResourcePatternType: scenario.Pick(r, patternLiteral, patternPrefixed),
		Principal:      scenario.Pick(r, "User:ann", "User:ann", "User:ann", "User:bob", "User:*", "User:*", "Group:ann", "Group:*", "User:"+superUser),
		Host:           scenario.Pick(r, "*", "*", "*", r.ClientHost(), r.ClientHost(), r.ClientHost()+"0", "10.9.8.7"),
		Operation:      scenario.Pick(r, opAll, opWrite, scenario.Pick(r, operationsOf(kind)...), scenario.Pick(r, operationsOf(kind)...)),
		PermissionType: scenario.Pick(r, allow, allow, deny),
	}
	if len(w.acls) > 0 && r.OneIn(3) {
		like := scenario.Pick(r, w.acls...)
		a.ResourceType, a.Principal, a.Operation = like.ResourceType, like.Principal, scenario.Pick(r, like.Operation, like.Operation, a.Operation)
		a.ResourceName = scenario.Pick(r, like.ResourceName, a.ResourceName)
	}
	if a.ResourceType == resourceCluster {
		a.ResourceName = clusterName
	}
	if a.ResourceName == "*" && a.PermissionType == allow {
		a.ResourcePatternType = patternLiteral // no topic name starts with an asterisk
	}
	return a
}

// invalidate sets one field of an ACL to an invalid value.
func (w *aclWalk) invalidate(a acl) acl {
	switch r := w.r; r.Below(7) {
	case 0:
		a.ResourceType = scenario.Pick(r, 0, filterAny, maxResourceType+1)
	case 1:
		a.ResourcePatternType = scenario.Pick(r, 0, filterAny, patternMatch)
	case 2:
		a.Operation = scenario.Pick(r, 0, filterAny, maxOperation+1)
	case 3:
		a.PermissionType = scenario.Pick(r, 0, filterAny)
	case 4:
		a.ResourceName = ""
	case 5:
		a.ResourceType, a.ResourceName = resourceCluster, "another-cluster"
	case 6:
		a.Principal = "ann"
	}
	return a
}

// randomFilter returns a random filter that matches an ACL with some fields left as wildcards.
func (w *aclWalk) randomFilter() aclFilter {
	r, a := w.r, w.randomACL()
	if len(w.acls) > 0 && !r.OneIn(5) {
		a = scenario.Pick(r, w.acls...)
	}
	f, odds := filterFor(a), r.Between(2, 5)
	numbers := []*int8{&f.ResourceTypeFilter, &f.PatternTypeFilter, &f.Operation, &f.PermissionType}
	for _, field := range numbers {
		if r.OneIn(odds) {
			*field = filterAny
		}
	}
	if r.OneIn(3) {
		f.PatternTypeFilter, f.ResourceNameFilter = patternMatch, protocol.String(scenario.Pick(r, nestedNames()...))
	}
	for _, field := range []*protocol.NullString{&f.ResourceNameFilter, &f.PrincipalFilter, &f.HostFilter} {
		if r.OneIn(odds) {
			*field = protocol.NullString{}
		}
	}
	if r.OneIn(12) {
		*scenario.Pick(r, numbers...) = 0
	}
	return f
}

// checkUserAccess sends requests to a broker as a user and compares the outcome with the model.
func (w *aclWalk) checkUserAccess(broker int32) {
	r, names := w.r, nestedNames()
	user := scenario.Pick(r, "ann", "ann", "ann", "ann", "bob", "anna", superUser)
	r.Step("check the permissions of %s on broker %d with ACLs %v", user, broker, w.acls)
	c := w.connOf(user, broker)
	w.checkAuthorizedOperations(c, user, names)
	w.checkCase(c, user, w.initProducer(user))
	w.checkCase(c, user, authCase{request: &protocol.DescribeTransactionsRequest{TransactionalIds: names}, perResource: onEach(opDescribe, resourceTxnID, names)})
	w.checkCase(c, user, authCase{request: &protocol.DescribeGroupsRequest{Groups: names}, perResource: onEach(opDescribe, resourceGroup, names)})
	w.checkCase(c, user, authCase{request: &protocol.DeleteGroupsRequest{GroupsNames: names}, perResource: onEach(opDelete, resourceGroup, names)})
	w.checkCase(c, user, describeConfigs(scenario.TopicSettings, onEach(opDescribeConfigs, resourceTopic, names)))
}

// initProducer returns the case for an idempotent producer's InitProducerId, which requires Write
// on some topic or IdempotentWrite on the cluster.
func (m *aclModel) initProducer(user string) authCase {
	q := authCase{request: protocoltest.InitProducerID("", 0)}
	if !m.canWriteAnyTopic(user) {
		q.required = []action{onCluster(opIdempotentWrite)}
	}
	return q
}

// checkAuthorizedOperations checks the authorized operations reported for the cluster and for
// existing topics.
func (m *aclModel) checkAuthorizedOperations(c *scenario.Conn, user string, topics []string) {
	r, overall := m.r, int32(0)
	if m.isAuthorized(user, onCluster(opDescribe)) {
		overall = m.authorizedOperations(user, resourceCluster, clusterName)
	}
	cluster := protocol.NewDescribeClusterRequest()
	cluster.IncludeClusterAuthorizedOperations = true
	described := scenario.Call[*protocol.DescribeClusterResponse](c, cluster, r.Version(cluster, 0, scenario.Latest))
	scenario.Same(r, "authorized operations in DescribeCluster", described.ClusterAuthorizedOperations, overall)

	const lastWithCluster = 10
	request := &protocol.MetadataRequest{IncludeTopicAuthorizedOperations: true}
	version := r.Version(request, 8, scenario.Latest)
	request.IncludeClusterAuthorizedOperations = version <= lastWithCluster
	response := scenario.Call[*protocol.MetadataResponse](c, request, version)
	if version <= lastWithCluster {
		scenario.Same(r, "cluster authorized operations in Metadata", response.ClusterAuthorizedOperations, overall)
	}
	for _, name := range topics {
		at := slices.IndexFunc(response.Topics, func(t protocol.MetadataResponseTopic) bool { return t.Name.Value == name })
		if scenario.Same(r, "whether Metadata lists "+name, at >= 0, m.isServed(user, on(opDescribe, resourceTopic, name))); at >= 0 {
			scenario.Same(r, "authorized operations of topic "+name, response.Topics[at].TopicAuthorizedOperations, m.authorizedOperations(user, resourceTopic, name))
		}
	}
}
