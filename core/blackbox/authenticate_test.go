package blackbox

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"barnabas/core/config"
	"barnabas/core/protocol"
	"barnabas/core/security"
	"barnabas/core/wire"
)

const insidePort = 9094

// newSASLCluster returns a cluster whose inter-broker and controller listeners require SASL.
func newSASLCluster(t *testing.T, seed uint64) *cluster {
	c := newNodes(t, seed, 3)
	for _, n := range c.nodes {
		host := c.Network.HostOf(n.machine.Node)
		n.configs = []config.Pair{
			{Name: "listeners", Value: fmt.Sprintf("PLAINTEXT://%s:9092,INSIDE://%s:%d,CONTROLLER://%s:9093", host, host, insidePort, host)},
			{Name: "listener.security.protocol.map", Value: "PLAINTEXT:PLAINTEXT,INSIDE:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT"},
			{Name: "inter.broker.listener.name", Value: "INSIDE"},
			{Name: "admin.password", Value: "secret"},
		}
	}
	return c
}

func TestNodesAuthenticateToEachOther(t *testing.T) {
	c := newSASLCluster(t, 1)
	for _, n := range c.nodes {
		n.start()
	}
	c.awaitAllReady()
	misconfigured := c.nodes[2]
	misconfigured.crash(false)
	misconfigured.configs = append(misconfigured.configs, config.Pair{Name: "admin.password", Value: "another"})
	misconfigured.start()
	c.advance(20 * time.Second)
	if misconfigured.ready || !strings.Contains(strings.Join(misconfigured.logs, "\n"), "wrong user name or password") {
		t.Errorf("node with a wrong password: ready %v, log %q", misconfigured.ready, misconfigured.logs)
	}
	misconfigured.crash(false)
	misconfigured.configs = misconfigured.configs[:len(misconfigured.configs)-1]
	misconfigured.start()
	c.awaitAllReady()
	c.createTopic("t", c.nodes[0])
	for round := range 3 {
		if !c.produce("t", fmt.Sprint(round)) {
			t.Fatal("produce failed")
		}
		leader := c.leader("t")
		leader.crash(false)
		c.wait("another leader", func() bool { return c.leader("t") != leader })
		leader.start()
		c.awaitAllReady()
		c.wait("all replicas are in sync again", func() bool { return len(c.nodes[0].partition("t").ISR) == 3 })
	}
}

// requestAs sends a request as a user. It reuses the connection over unless that is nil, and
// returns the connection that it used.
func (c *cluster) requestAs(user *security.Login, to *node, over *wire.Peer, m protocol.Message) (*wire.Peer, protocol.Message, error) {
	if over == nil {
		over = wire.NewPeer(wire.WithSASL(c.env, user), fmt.Sprint(c.Network.HostOf(to.machine.Node), ":", insidePort), "client", 1<<20, nil)
	}
	var response protocol.Message
	var failed error
	done := false
	c.client.Do(func() {
		api, _ := protocol.APIByKey(m.APIKey())
		over.Send(m, api.Max, 10*time.Second).Then(func(reply *wire.Reply, err error) {
			if done, failed = true, err; err == nil {
				response = reply.Message
			}
		})
	})
	c.wait("a response", func() bool { return done })
	return over, response, failed
}

func TestUserChangesApplyAtAllBrokers(t *testing.T) {
	c := newSASLCluster(t, 2)
	for _, n := range c.nodes {
		n.start()
	}
	c.awaitAllReady()
	admin := &security.Login{Mechanism: "SCRAM-SHA-256", User: config.Administrator, Password: "secret"}
	alter := func(to *node, m *protocol.AlterUserScramCredentialsRequest) protocol.Error {
		t.Helper()
		_, response, err := c.requestAs(admin, to, nil, m)
		if err != nil {
			t.Fatal(err)
		}
		return response.(*protocol.AlterUserScramCredentialsResponse).Results[0].ErrorCode
	}
	salted := security.ScramSHA512.Salt("pass", []byte("salt"), 4096)
	make := protocol.NewAlterUserScramCredentialsRequest()
	make.Upsertions = []protocol.ScramCredentialUpsertion{{Name: "alice", Mechanism: 2, Iterations: 4096, Salt: []byte("salt"), SaltedPassword: salted}}
	remove := protocol.NewAlterUserScramCredentialsRequest()
	remove.Deletions = []protocol.ScramCredentialDeletion{{Name: "alice", Mechanism: 2}}
	send := protocol.NewMetadataRequest()
	for round := range 3 {
		if code := alter(c.nodes[round], make); code != protocol.ErrNone {
			t.Fatalf("round %d: %v", round, code)
		}
		var connections []*wire.Peer
		for _, n := range c.nodes {
			over, _, err := c.requestAs(&security.Login{Mechanism: "SCRAM-SHA-512", User: "alice", Password: "pass"}, n, nil, send)
			if err != nil {
				t.Fatalf("round %d: broker %d rejects a created user: %v", round, n.id, err)
			}
			connections = append(connections, over)
		}
		if code := alter(c.nodes[round], remove); code != protocol.ErrNone {
			t.Fatalf("round %d: %v", round, code)
		}
		for i, n := range c.nodes {
			if _, _, err := c.requestAs(nil, n, connections[i], send); err == nil {
				t.Errorf("round %d: broker %d serves a deleted user", round, n.id)
			}
			_, _, err := c.requestAs(&security.Login{Mechanism: "SCRAM-SHA-512", User: "alice", Password: "pass"}, n, nil, send)
			if !errors.Is(err, wire.ErrAuthenticationFailed) {
				t.Errorf("round %d: broker %d authenticates a deleted user: %v", round, n.id, err)
			}
		}
	}
	if code := alter(c.nodes[0], remove); code != protocol.ErrResourceNotFound {
		t.Errorf("deleting a user twice: %v", code)
	}
}
