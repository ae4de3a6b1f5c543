package access

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/sim/scenario"
)

func startingSetup(d *scenario.Draws) scenario.Setup {
	s := scenario.Pick(d, scenario.Setup{Brokers: 3}, scenario.Setup{Brokers: 4, Voters: 3, Apart: true})
	return withAuthorizer(s, d.OneIn(2)).With("metadata.log.max.record.bytes.between.snapshots", "200",
		"listener.name.controller.ssl.client.auth", "requested")
}

func startingUsers() []string { return []string{"ann", "bob", "eve", superUser} }

// playStarting changes the ACLs while a voter is down, and starts it where it cannot catch up. Its
// controller listener is open by then. It must serve only super users, and those whom its ACLs
// explicitly allow to act as nodes.
func playStarting(r *scenario.Run) {
	m := &aclModel{r: r}
	r.Expect(scenario.CallController[protocol.Message](r, &protocol.AlterUserScramCredentialsRequest{
		Upsertions: []protocol.ScramCredentialUpsertion{randomCredential(r, nobody, scramSHA256).upsertion()},
	}, scenario.Latest))
	for round := range 2 {
		id := int32(r.Between(1, 3))
		m.replaceClusterACLs()
		r.MakeTopic(fmt.Sprint("snapshot", round), 4)
		stale := &aclModel{r: r, acls: slices.Clone(m.acls)}
		r.End(id)
		r.Settle()
		m.replaceClusterACLs()

		r.Step("node %d starts, and reaches no other", id)
		r.Cut(id)
		r.BeginStart(id)
		r.Within(scenario.RecoveryTimeout, func() string {
			if p := r.Process(id); p == nil || p.Quorum() == nil {
				return fmt.Sprintf("node %d has not opened its metadata", id)
			}
			return ""
		})
		r.Sleep(100 * time.Millisecond)
		hasACLs := r.Process(id).Image().Topics.At(fmt.Sprint("snapshot", round)) != nil
		checkControllerListener(r, id, func(user string, operation int8) (isAllowed, isKnown bool) {
			if user == superUser || operation != opClusterAction {
				return user == superUser, true
			}
			return stale.isNode(user), hasACLs
		})

		r.Step("node %d catches up", id)
		r.Mend()
		r.Calm()
		checkControllerListener(r, id, func(user string, operation int8) (isAllowed, isKnown bool) {
			return m.isAuthorized(user, onCluster(operation)), true
		})
		m.checkCredentialReaders()
	}
}

// isNode reports whether the user has ClusterAction without allow.everyone.if.no.acl.found. The
// model must have no ACLs but those of the cluster.
func (m *aclModel) isNode(user string) bool {
	return user == superUser || len(m.acls) > 0 && m.isAuthorized(user, onCluster(opClusterAction))
}

// checkCredentialReaders sends the requests whose responses have the credentials of all users.
func (m *aclModel) checkCredentialReaders() {
	backup, repair := protocol.NewDescribeClusterRequest(), protocol.NewFetchRequest()
	backup.Backup = &protocol.BackupQuery{ExportsMetadata: true}
	topic := protocol.MetadataTopicID()
	const partitionRangeAndFlag = 4 + 8 + 8 + 1
	repair.Repair = append(topic[:], make([]byte, partitionRangeAndFlag)...)
	for _, user := range startingUsers() {
		c := m.r.Connect(scenario.Pick(m.r, m.r.Brokers()...), scenario.Identity{User: user})
		for _, request := range []protocol.Message{backup, repair} {
			checkDecision(m.r, c, user, request, m.isNode(user))
		}
		c.Close()
	}
}

func checkDecision(r *scenario.Run, c *scenario.Conn, user string, request protocol.Message, isAllowed bool) {
	code := scenario.Code(scenario.Call[protocol.Message](c, request, scenario.Latest))
	if isAllowed == isAuthorizationError(code) {
		r.Wrong("%T from %s to node %d: got %v, want it allowed: %t", request, user, c.Broker, code, isAllowed)
	}
}

// replaceClusterACLs gives the users random permissions on the cluster, or leaves it without any ACL.
func (m *aclModel) replaceClusterACLs() {
	r := m.r
	if len(m.acls) > 0 {
		m.delete(mapSlice(m.acls, filterFor)...)
	}
	if r.OneIn(3) {
		return
	}
	m.create(randomList(r, 6, func() acl {
		operation := scenario.Pick(r, opAll, opAll, opClusterAction, opClusterAction, opAlter, opDescribe, opDescribeConfigs)
		return aclFor(scenario.Pick(r, "ann", "bob", "*"), scenario.Pick(r, allow, allow, allow, deny), onCluster(operation))
	})...)
}

// checkControllerListener sends each user's requests to a voter, which responds to them itself.
func checkControllerListener(r *scenario.Run, id int32, decide func(user string, operation int8) (isAllowed, isKnown bool)) {
	const (
		controllerEndpoints = 2
		loggers             = 8
	)
	preVote := &protocol.VoteRequest{VoterId: id, Topics: []protocol.VoteRequestTopicData{
		{TopicName: "__cluster_metadata", Partitions: []protocol.VoteRequestPartitionData{{ReplicaId: id%3 + 1, PreVote: true}}},
	}}
	for _, user := range startingUsers() {
		c := r.Connect(id, scenario.Identity{User: user, UsesControllerListener: true})
		for _, q := range []struct {
			operation int8
			request   protocol.Message
		}{
			{opClusterAction, preVote},
			{opAlter, &protocol.DescribeClusterRequest{EndpointType: controllerEndpoints}},
			{opDescribeConfigs, protocoltest.DescribeConfigs(loggers, strconv.Itoa(int(id)))},
		} {
			if isAllowed, isKnown := decide(user, q.operation); isKnown {
				checkDecision(r, c, user, q.request, isAllowed)
			}
		}
		c.Close()
	}
}
