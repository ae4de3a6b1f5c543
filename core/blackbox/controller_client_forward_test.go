package blackbox

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/security"
	"barnabas/core/wire"
	"barnabas/sim/scenario"
)

// withACLs returns a cluster in which nodes authenticate as admin and ANONYMOUS is an ordinary
// user.
func withACLs(t *testing.T, network func(env.Network) env.Network) *cluster {
	c := newSASLCluster(t, 1)
	for _, n := range c.nodes {
		n.setConfig("authorizer.class.name", config.StandardAuthorizer)
		n.setConfig("broker.session.timeout.ms", "2000")
		n.setConfig("broker.heartbeat.interval.ms", "400")
		n.network = network
		n.start()
	}
	c.awaitAllReady()
	return c
}

// activeController finds the controller without a request, which ANONYMOUS may not send.
func (c *cluster) activeController() *node { return c.nodes[c.nodes[0].broker.Quorum().Leader()-1] }

func scramLogin(user, password string) *security.Login {
	return &security.Login{Mechanism: "SCRAM-SHA-256", User: user, Password: password}
}

// asAdmin sends a request to the controller's broker, and requires success.
func (c *cluster) asAdmin(m protocol.Message) protocol.Message {
	c.t.Helper()
	_, response, err := c.requestAs(scramLogin(config.Administrator, "secret"), c.activeController(), nil, m)
	if err != nil || scenario.Code(response) != protocol.ErrNone {
		c.t.Fatalf("%T: %+v, %v", m, response, err)
	}
	return response
}

func allow(user string, o security.Operation, kind security.Resource, name string) *protocol.CreateAclsRequest {
	return &protocol.CreateAclsRequest{Creations: []protocol.AclCreation{{
		ResourceType: int8(kind), ResourcePatternType: int8(security.PatternLiteral), ResourceName: name,
		Principal: "User:" + user, Host: "*", Operation: int8(o), PermissionType: int8(security.Allow),
	}}}
}

func allowCluster(user string, o security.Operation) *protocol.CreateAclsRequest {
	return allow(user, o, security.ResourceCluster, security.ClusterName)
}

func createTopic(name string, broker int32) *protocol.CreateTopicsRequest {
	return protocoltest.CreateTopics(0, protocoltest.AssignedTopic(name, [][]int32{{broker}}))
}

// A broker with stale metadata lets a request through, but the controller denies it.
func TestStaleBrokerDoesNotGrantRevokedAccess(t *testing.T) {
	c := withACLs(t, nil)
	controller := c.activeController()
	stale := c.nodes[controller.id%3]
	c.asAdmin(allowCluster("ANONYMOUS", security.OperationAlter))
	if code := scenario.Code(c.request(stale, denyACL("orders"))); code != protocol.ErrNone {
		t.Fatalf("an authorized request: %v", code)
	}
	others := slices.DeleteFunc(slices.Clone(c.nodes), func(n *node) bool { return n == stale })
	for _, n := range others {
		c.Network.Block(stale.machine.Node, n.machine.Node)
		c.Network.Block(n.machine.Node, stale.machine.Node)
	}
	c.wait("the broker is fenced", func() bool { return controller.broker.Image().Brokers.At(stale.id).Fenced })
	c.asAdmin(deleteAllACLs())
	id := c.asAdmin(createTopic("payroll", controller.id)).(*protocol.CreateTopicsResponse).Topics[0].TopicId

	var codes []protocol.Error
	for _, m := range []protocol.Message{
		allowCluster("ANONYMOUS", security.OperationAll),
		protocoltest.DeleteTopic(id, 0),
	} {
		p := wire.NewPeer(c.env, c.Network.HostOf(stale.machine.Node)+":9092", "client", 1<<20, nil)
		api, _ := protocol.APIByKey(m.APIKey())
		c.client.Do(func() {
			p.Send(m, api.Max, time.Minute).Then(func(reply *wire.Reply, err error) {
				if err != nil {
					t.Errorf("%T: %v", m, err)
					return
				}
				codes = append(codes, scenario.Code(reply.Message))
			})
		})
	}
	c.advance(100 * time.Millisecond)
	if len(codes) > 0 {
		t.Fatalf("the broker is not stale: it responded with %v", codes)
	}
	for _, n := range others {
		c.Network.Unblock(stale.machine.Node, n.machine.Node)
		c.Network.Unblock(n.machine.Node, stale.machine.Node)
	}
	c.wait("both responses", func() bool { return len(codes) == 2 })
	slices.Sort(codes)
	if want := []protocol.Error{protocol.ErrTopicAuthorizationFailed, protocol.ErrClusterAuthorizationFailed}; !slices.Equal(codes, want) {
		t.Errorf("codes: got %v, want %v", codes, want)
	}
	if controller.aclCount() != 0 || controller.broker.Image().Topic(id) == nil {
		t.Errorf("%d ACLs, and the topic is %v", controller.aclCount(), controller.broker.Image().Topic(id))
	}
}

func TestControllerListenerAuthorizesLikeABroker(t *testing.T) {
	c := withACLs(t, nil)
	for user, operation := range map[string]security.Operation{
		"ops": security.OperationAlter, "copier": security.OperationClusterAction, "alice": security.OperationIdempotentWrite,
	} {
		c.asAdmin(allowCluster(user, operation))
		c.asAdmin(&protocol.AlterUserScramCredentialsRequest{Upsertions: []protocol.ScramCredentialUpsertion{{
			Name: user, Mechanism: 1, Iterations: 4096, Salt: []byte("salt"),
			SaltedPassword: security.ScramSHA256.Salt("x", []byte("salt"), 4096),
		}}})
	}
	envelope := func(user string, m protocol.Message) *protocol.EnvelopeRequest {
		api, _ := protocol.APIByKey(m.APIKey())
		wrapped, err := wire.WrapRequest(m, api.Max, protocol.String("test"), security.Client{Principal: security.User(user), Host: "10.0.0.7"})
		if err != nil {
			t.Fatal(err)
		}
		return wrapped
	}
	describe, acl := protocol.NewDescribeQuorumRequest(), denyACL("orders")
	noPrincipal, truncated := envelope("ops", acl), envelope("ops", acl)
	noPrincipal.RequestPrincipal, truncated.RequestData = nil, truncated.RequestData[:20]
	const denied = protocol.ErrClusterAuthorizationFailed
	for i, try := range []struct {
		user    string
		request protocol.Message
		want    protocol.Error
	}{
		{"ops", describe, protocol.ErrNone},
		{"alice", describe, denied},
		{"copier", acl, denied},
		{"copier", createTopic("t", 1), protocol.ErrTopicAuthorizationFailed},
		{"ops", protocol.NewVoteRequest(), denied},
		{"ops", protocol.NewFetchRequest(), denied},
		{"ops", protocol.NewBrokerHeartbeatRequest(), denied},
		{"ops", envelope("admin", acl), denied},
		{"copier", envelope("ops", acl), protocol.ErrNone},
		{"copier", envelope("alice", acl), denied},
		{"copier", envelope("admin", protocol.NewBrokerHeartbeatRequest()), protocol.ErrInvalidRequest},
		{"copier", envelope("admin", envelope("admin", acl)), protocol.ErrInvalidRequest},
		{"copier", truncated, protocol.ErrInvalidRequest},
		{"copier", noPrincipal, protocol.ErrPrincipalDeserializationFailure},
	} {
		address := c.Network.HostOf(c.activeController().machine.Node) + ":9093"
		peer := wire.NewPeer(wire.WithSASL(c.env, scramLogin(try.user, "x")), address, "client", 1<<20, nil)
		_, response, err := c.requestAs(nil, nil, peer, try.request)
		if m, ok := response.(*protocol.EnvelopeResponse); ok && m.ErrorCode == protocol.ErrNone {
			response, err = wire.UnwrapResponse(m, protocol.KeyCreateAcls, 3)
		}
		if err != nil || scenario.Code(response) != try.want {
			t.Errorf("%d: %T of %s: got %+v, %v, want %v", i, try.request, try.user, response, err, try.want)
		}
	}
	const want = `audit: request denied: principal="User:alice" address="10.0.0.7" operation="Alter"`
	if log := strings.Join(c.activeController().logs, "\n"); !strings.Contains(log, want) {
		t.Errorf("the controller's log lacks %s:\n%s", want, log)
	}
}

func TestEmptyGroupIDIsAnOrdinaryName(t *testing.T) {
	c := withACLs(t, nil)
	c.asAdmin(allow("ANONYMOUS", security.OperationRead, security.ResourceGroup, "hers"))
	m := &protocol.FindCoordinatorRequest{CoordinatorKeys: []string{""}}
	if code := scenario.Code(c.request(c.nodes[0], m)); code != protocol.ErrGroupAuthorizationFailed {
		t.Errorf(`FindCoordinator for the group "": got %v`, code)
	}
}

func TestAuditLogIsEscapedAndRateLimited(t *testing.T) {
	c := withACLs(t, nil)
	n, host := c.nodes[0], c.Network.HostOf(c.client.Node)
	audited := func() []string {
		lines := slices.DeleteFunc(n.logs, func(line string) bool { return !strings.HasPrefix(line, "audit: ") })
		n.logs = nil
		return lines
	}
	c.asAdmin(createTopic("hidden", 1))
	for range 3 {
		c.request(n, &protocol.MetadataRequest{}) // omitting a topic from a listing is not a denial
		c.request(n, &protocol.HeartbeatRequest{GroupId: "a\x1b\nb"})
	}
	if _, _, err := c.requestAs(scramLogin("mal\nlory", "x"), n, nil, protocol.NewMetadataRequest()); err == nil {
		t.Fatal("an unknown user logged in")
	}
	want := []string{
		`audit: request denied: principal="User:ANONYMOUS" address="` + host + `" operation="Read" resource="group" name="a\x1b\nb" request="Heartbeat"`,
		`audit: login failed: user="mal\nlory" address="` + host + `" mechanism="SCRAM-SHA-256" reason="wrong user name or password"`,
	}
	if got := audited(); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	for i := range 50 {
		c.request(n, &protocol.HeartbeatRequest{GroupId: fmt.Sprint(i, strings.Repeat("x", 1000))})
	}
	if got := audited(); len(got) != 19 || len(got[0]) > 500 || !strings.HasSuffix(got[18], " limit=reached") {
		t.Errorf("%d lines for a flood: %q", len(got), got)
	}
	c.advance(time.Minute)
	c.request(n, &protocol.HeartbeatRequest{GroupId: "later"})
	if got := audited(); len(got) != 1 || !strings.HasSuffix(got[0], " suppressed=31") {
		t.Errorf("after the interval: %q", got)
	}
}

// The only controller restarts on an empty directory, and founds another cluster at the same address.
func TestAControllerOfAnotherClusterExecutesNoForwardedRequest(t *testing.T) {
	c := newNodes(t, 1, 2, append(aclConfigs, config.Pair{Name: "controller.quorum.voters", Value: "1@n0:9093"})...)
	controller, broker := c.nodes[0], c.nodes[1]
	broker.setConfig("process.roles", "broker")
	controller.start()
	broker.start()
	c.awaitAllReady()
	if code := scenario.Code(c.request(broker, denyACL("orders"))); code != protocol.ErrNone {
		t.Fatalf("with its own controller: %v", code)
	}
	controller.crash(true)
	controller.machine.ReplaceDisk(disk)
	controller.start()
	c.wait("the other cluster is ready", func() bool { return controller.ready })
	if response := c.request(broker, denyACL("payroll")); response != nil && scenario.Code(response) == protocol.ErrNone {
		t.Error("the request was acknowledged")
	}
	if n := controller.aclCount(); n != 0 {
		t.Errorf("ACLs in the other cluster: got %d, want 0", n)
	}
}
