package blackbox

import (
	"bytes"
	"fmt"
	"testing"
	"time"

	"barnabas/core/config"
	"barnabas/core/protocol"
	"barnabas/core/security"
	"barnabas/core/wire"
)

func createUser(name string) *protocol.AlterUserScramCredentialsRequest {
	salt := []byte("salt of " + name)
	return &protocol.AlterUserScramCredentialsRequest{Upsertions: []protocol.ScramCredentialUpsertion{{
		Name: name, Mechanism: 1, Iterations: 4096, Salt: salt, SaltedPassword: security.ScramSHA256.Salt("secret", salt, 4096),
	}}}
}

// credentialReads reports, for each request that returns other users' credentials, whether it is
// served to a user.
func (c *cluster) credentialReads(user string) map[string]bool {
	const controllerPort = 9093
	login, n := scramLogin(user, "secret"), c.activeController()
	send := func(port int, m protocol.Message) protocol.Message {
		peer := wire.NewPeer(wire.WithSASL(c.env, login), fmt.Sprint(c.Network.HostOf(n.machine.Node), ":", port), "client", 1<<20, nil)
		_, response, err := c.requestAs(login, n, peer, m)
		if err != nil {
			c.t.Fatalf("%T as %s: %v", m, user, err)
		}
		return response
	}
	export, repair, w := protocol.NewDescribeClusterRequest(), protocol.NewFetchRequest(), protocol.NewWriter(nil)
	export.Backup = &protocol.BackupQuery{ExportsMetadata: true}
	w.UUID(protocol.UUID{15: 1}) // the metadata log
	w.Int32(0)
	w.Int64(0)
	w.Int64(int64(n.broker.Image().End))
	w.Bool(false)
	repair.Repair = w.Buffer()

	backup := send(insidePort, export).(*protocol.DescribeClusterResponse).Backup
	if backup != nil && !bytes.Contains(backup.Metadata, []byte("salt of payroll")) {
		c.t.Errorf("the export of %s lacks a credential", user)
	}
	tokens := send(insidePort, &protocol.DescribeDelegationTokenRequest{}).(*protocol.DescribeDelegationTokenResponse)
	const denied = protocol.ErrClusterAuthorizationFailed
	return map[string]bool{
		"export":   backup != nil,
		"repair":   len(send(insidePort, repair).(*protocol.FetchResponse).Repair) > 0,
		"log":      send(controllerPort, protocol.NewFetchRequest()).(*protocol.FetchResponse).ErrorCode != denied,
		"snapshot": send(controllerPort, protocol.NewFetchSnapshotRequest()).(*protocol.FetchSnapshotResponse).ErrorCode != denied,
		"tokens":   len(tokens.Tokens) > 0,
	}
}

func TestOnlyAGrantExposesCredentials(t *testing.T) {
	authorizer := config.Pair{Name: "authorizer.class.name", Value: config.StandardAuthorizer}
	for name, configs := range map[string][]config.Pair{
		"no authorizer": nil,
		"no ACL":        {authorizer, {Name: "allow.everyone.if.no.acl.found", Value: "true"}},
		"dry run":       {authorizer, {Name: "authorizer.trial", Value: "true"}},
	} {
		t.Run(name, func(t *testing.T) {
			c := newSASLCluster(t, 1)
			for _, n := range c.nodes {
				n.configs = append(n.configs, configs...)
				n.setConfig("super.users", "User:operator")
				n.setConfig("delegation.token.secret.key", "key")
				n.start()
			}
			c.awaitAllReady()
			for _, user := range []string{"payroll", "shop", "operator"} {
				c.asAdmin(createUser(user))
			}
			token := protocol.NewCreateDelegationTokenRequest()
			token.OwnerPrincipalType, token.OwnerPrincipalName = protocol.String("User"), protocol.String("payroll")
			c.asAdmin(token)
			expect := func(user string, want bool) {
				t.Helper()
				for request, got := range c.credentialReads(user) {
					if got != want {
						t.Errorf("%s is served to %s: got %t, want %t", request, user, got, want)
					}
				}
			}
			expect("shop", false)
			expect("operator", true)
			expect(config.Administrator, true)
			if configs != nil {
				c.asAdmin(allowCluster("shop", security.OperationClusterAction))
				c.asAdmin(allow("shop", security.OperationDescribeTokens, security.ResourceUser, "User:payroll"))
				expect("shop", true)
			}
		})
	}
}

// Without an authorizer, nothing has ever required an operator to list the nodes in super.users.
func TestNodesThatAreNoSuperUsersReplicateCredentials(t *testing.T) {
	const module = "org.apache.kafka.common.security.plain.PlainLoginModule required "
	c := newSASLCluster(t, 1)
	for _, n := range c.nodes {
		n.setConfig("sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256")
		n.setConfig(config.ControllerMechanism, "PLAIN")
		n.setConfig("listener.name.controller.plain.sasl.jaas.config",
			fmt.Sprintf(module+`username="node%d" password="p" user_node1="p" user_node2="p" user_node3="p";`, n.id))
		n.start()
	}
	c.awaitAllReady()
	c.asAdmin(createUser("payroll"))
	for _, n := range c.nodes {
		if got := n.broker.Image().Auxiliary.Credentials.Len(); got != 1 {
			t.Errorf("credentials of node %d: got %d, want 1", n.id, got)
		}
	}
}

func TestStartingNodeIsNotOpenForLackOfACLs(t *testing.T) {
	c := newSASLCluster(t, 1)
	for _, n := range c.nodes {
		n.setConfig("authorizer.class.name", config.StandardAuthorizer)
		n.setConfig("allow.everyone.if.no.acl.found", "true")
		n.setConfig("metadata.log.max.record.bytes.between.snapshots", "1")
		n.start()
	}
	c.awaitAllReady()
	c.asAdmin(createUser("shop"))
	c.advance(10 * time.Second) // the snapshot gets the user
	n, login := c.nodes[0], scramLogin("shop", "secret")
	mayVote := func() bool {
		peer := wire.NewPeer(wire.WithSASL(c.env, login), c.Network.HostOf(n.machine.Node)+":9093", "client", 1<<20, nil)
		_, response, err := c.requestAs(login, n, peer, protocol.NewVoteRequest())
		if err != nil {
			t.Fatal(err)
		}
		return response.(*protocol.VoteResponse).ErrorCode != protocol.ErrClusterAuthorizationFailed
	}
	if !mayVote() {
		t.Fatal("a running node denies what no ACL covers")
	}
	c.stop(c.nodes...)
	n.start()
	c.wait("the node has loaded its older metadata", func() bool { return n.broker.Image().End > 0 })
	if mayVote() {
		t.Error("a starting node allows what an ACL that it lacks may deny")
	}
}
