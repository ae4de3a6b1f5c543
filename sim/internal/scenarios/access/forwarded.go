package access

import (
	"fmt"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/sim/scenario"
)

func forwardedSetup(d *scenario.Draws) scenario.Setup {
	return withAuthorizer(scenario.Pick(d, scenario.Setup{Brokers: 3}, scenario.Setup{Brokers: 3, Voters: 1, Apart: true}), false)
}

// playForwarded revokes a user's ACLs while a broker is stalled and fenced. The broker then
// receives the user's requests before it has the revocation, so only the controller can deny them.
func playForwarded(r *scenario.Run) {
	const user, old, recent = "ann", "old", "recent"
	m, stale := &aclModel{r: r}, scenario.Pick(r, r.Brokers()...)
	for stale == r.Controller() {
		stale = scenario.Pick(r, r.Brokers()...)
	}
	r.MakeTopic(old, 1)
	granted := []acl{aclFor(user, allow, onCluster(opAll)), aclFor(user, allow, on(opAll, resourceTopic, "*"))}
	for i := range granted {
		granted[i].Host = scenario.Pick(r, "*", r.ClientHost())
	}
	m.create(granted...)

	r.Step("%s is authorized, and broker %d forwards its request", user, stale)
	grow := protocoltest.CreatePartitions(old, 2, requestTimeout)
	r.Expect(scenario.Call[protocol.Message](r.Connect(stale, scenario.Identity{User: user}), grow, r.Version(grow, 0, scenario.Latest)))
	r.Calm()

	byID := &protocol.DeleteTopicsRequest{TimeoutMs: timeoutMs}
	requests := append(revokedRequests(r, user, old), byID)
	conns := mapSlice(requests, func(protocol.Message) *scenario.Conn {
		c := r.Connect(stale, scenario.Identity{User: user})
		r.Expect(scenario.Call[protocol.Message](c, protocol.NewApiVersionsRequest(), 0))
		return c
	})

	r.Step("broker %d stalls, and %s loses its ACLs", stale, user)
	r.Freeze(stale)
	r.Settle()
	m.delete(mapSlice(granted, filterFor)...)
	byID.Topics = []protocol.DeleteTopicState{{TopicId: r.MakeTopicOn(recent, [][]int32{{r.Serving()[0]}})}}
	before := forwardedState(r)
	var sent []*scenario.Sent
	for i, request := range requests {
		sent = append(sent, conns[i].Send(request, scenario.Latest))
	}
	r.Sleep(slack)
	r.Step("broker %d resumes with the requests of %s", stale, user)
	r.Thaw(stale)
	for i, s := range sent {
		// The broker may have to rediscover the controller, and may lose a request in the meantime.
		if code := scenario.Code(scenario.Await[protocol.Message](s)); !isAuthorizationError(code) && code != protocol.ErrRequestTimedOut {
			r.Unauthorized("%T from %s, which has no ACL, got %v", requests[i], user, code)
		}
	}
	r.Calm()
	if after := forwardedState(r); after != before {
		r.Unauthorized("denied requests changed the metadata from %s to %s", before, after)
	}
}

// revokedRequests returns requests that change the metadata, and that the user's former ACLs allow.
func revokedRequests(r *scenario.Run, user, topic string) []protocol.Message {
	return []protocol.Message{
		&protocol.CreateAclsRequest{Creations: []acl{aclFor(user, allow, on(opAll, resourceGroup, "*"))}},
		protocoltest.CreateTopics(requestTimeout, protocoltest.Topic("created", 1, 1)),
		protocoltest.CreatePartitions(topic, 3, requestTimeout),
		protocoltest.IncrementalAlterConfigs(scenario.TopicSettings, topic, "retention.ms", "1"),
		&protocol.AlterUserScramCredentialsRequest{Upsertions: []protocol.ScramCredentialUpsertion{
			randomCredential(r, user, scramSHA256).upsertion(),
		}},
		protocoltest.Metadata(topic + "-auto"),
	}
}

// forwardedState describes what those requests would change.
func forwardedState(r *scenario.Run) string {
	image := r.Image()
	state := fmt.Sprintf("%d ACLs, %d credentials", image.Auxiliary.ACLs.Len(), image.Auxiliary.Credentials.Len())
	for name, t := range image.Topics.All {
		retention, _ := image.Setting(name, "retention.ms")
		state += fmt.Sprintf(", topic %s (%d partitions, retention.ms=%s)", name, t.Partitions.Len(), retention)
	}
	return state
}
