package blackbox

import (
	"fmt"
	"testing"
	"time"

	"barnabas/core/config"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/fuzz/sample"
)

const clientStateLimit = 64 << 10

// stateCreators has a request that creates each kind of client state under a name.
var stateCreators = map[string]func(k *loadClient, name string, all []loadPartition) protocol.Error{
	"offsets": (*loadClient).commit,
	"classic groups": func(k *loadClient, name string, _ []loadPartition) protocol.Error {
		m := protocoltest.JoinGroup(name, "", time.Minute, time.Minute, "range", nil)
		m.GroupInstanceId = protocol.String("instance")
		return roundTrip[*protocol.JoinGroupResponse](k, k.groupCoordinator(name), m).ErrorCode
	},
	"consumer groups": func(k *loadClient, name string, _ []loadPartition) protocol.Error { return k.join(name, "member") },
	"members":         func(k *loadClient, name string, _ []loadPartition) protocol.Error { return k.join("group", name) },
	"share groups": func(k *loadClient, name string, _ []loadPartition) protocol.Error {
		m := protocoltest.ShareGroupHeartbeat(name, "member", 0, "t0")
		return roundTrip[*protocol.ShareGroupHeartbeatResponse](k, k.groupCoordinator(name), m).ErrorCode
	},
	"share offsets": func(k *loadClient, name string, _ []loadPartition) protocol.Error {
		m := protocoltest.AlterShareGroupOffset(name, "t0", 0, 0)
		return roundTrip[*protocol.AlterShareGroupOffsetsResponse](k, k.groupCoordinator(name), m).ErrorCode
	},
	"transactional offsets": func(k *loadClient, name string, all []loadPartition) protocol.Error {
		p, code := k.initProducer("id")
		for code == protocol.ErrConcurrentTransactions {
			p, code = k.initProducer("id")
		}
		defer p.commitTransaction()
		return p.commitInTransaction(name, all[0])
	},
	"transactional IDs": func(k *loadClient, name string, _ []loadPartition) protocol.Error {
		_, code := k.initProducer(name)
		return code
	},
	"producers": func(k *loadClient, name string, all []loadPartition) protocol.Error {
		p := &loadProducer{loadClient: k}
		_, _ = fmt.Sscan(name, &p.id)
		p.id += 1 << 20
		return p.write(all)
	},
	"share sessions": func(k *loadClient, name string, all []loadPartition) protocol.Error {
		m := protocoltest.ShareFetch("group", name, all[0].id, 0, 1, 0)
		code := roundTrip[*protocol.ShareFetchResponse](k, all[0].leader, m).ErrorCode
		if code == protocol.ErrShareSessionLimitReached {
			return protocol.ErrPolicyViolation
		}
		return code
	},
}

func (k *loadClient) join(group, member string) protocol.Error {
	m := protocoltest.JoinConsumerGroup(group, member, time.Minute, "t0")
	return roundTrip[*protocol.ConsumerGroupHeartbeatResponse](k, k.groupCoordinator(group), m).ErrorCode
}

func newClientStateCluster(t *testing.T, configs ...config.Pair) (*cluster, []*loadClient, []loadPartition) {
	c := newLoadCluster(t, configs...)
	c.alterConfig(brokerResource, "", "client.state.max.bytes", fmt.Sprint(clientStateLimit))
	return c, c.newLoadClients(1), c.createLoadTopics(1, 12)
}

// fill creates state until twenty names in a row are rejected, and returns the accepted ones. It
// pauses, because a simulated client could fill this small limit before the brokers next exchange
// their sizes.
func (k *loadClient) fill(kind string, all []loadPartition) (names []string) {
	for i, rejected := 0, 0; rejected < 20; i++ {
		k.task.Sleep(k.env.Loop.Now().Add(10 * time.Millisecond))
		switch code := stateCreators[kind](k, fmt.Sprint(i), all); {
		case code == protocol.ErrPolicyViolation:
			rejected++
		case code != protocol.ErrNone || i > 2000:
			k.t.Errorf("request %d: got %v, want POLICY_VIOLATION", i, code)
			return names
		default:
			names, rejected = append(names, fmt.Sprint(i)), 0
		}
	}
	return names
}

// Rule A11.
func TestEachKindOfClientStateIsBounded(t *testing.T) {
	for kind, create := range sample.EveryKey(t, 4, stateCreators) {
		t.Run(kind, func(t *testing.T) {
			c, client, all := newClientStateCluster(t)
			c.runClients(client, func(k *loadClient) {
				k.check(create(k, k.fill(kind, all)[0], all))
				other := "producers"
				if kind == other {
					other = "offsets"
				}
				k.check(stateCreators[other](k, "5000", all))
			})
			want := int64(clientStateLimit * 5 / 4)
			if kind == "share sessions" { // they have a quarter in addition
				want += clientStateLimit / 16
			}
			for _, n := range c.nodes {
				if got := n.metrics().ClientStateBytes; got > want {
					t.Errorf("broker %d has %d bytes of state, and the limit is %d", n.id, got, clientStateLimit)
				}
			}
			if !c.logged("rejecting new client state") {
				t.Error("no rejection was logged")
			}
			c.alterConfig(brokerResource, "", "client.state.max.bytes", fmt.Sprint(2*clientStateLimit))
			c.advance(time.Second)
			c.runClients(client, func(k *loadClient) { k.check(create(k, "6000", all)) })
		})
	}
}

func TestFailoverOntoBrokersAtTheirStateLimit(t *testing.T) {
	c, client, all := newClientStateCluster(t)
	var groups []string
	c.runClients(client, func(k *loadClient) { groups = k.fill("offsets", all[1:]) })
	c.nodes[2].crash(true)
	c.advance(15 * time.Second)
	c.runClients(client, func(k *loadClient) {
		for _, group := range groups {
			k.check(k.commit(group, all[1:]))
		}
		k.check(k.commit(groups[0], all))
		k.check(k.join(groups[0], "member"))
		if code := k.commit("new", all); code != protocol.ErrPolicyViolation {
			t.Errorf("commit of a new group: got %v", code)
		}
		for _, group := range groups[1:] {
			m := &protocol.DeleteGroupsRequest{GroupsNames: []string{group}}
			k.check(roundTrip[*protocol.DeleteGroupsResponse](k, k.groupCoordinator(group), m).Results[0].ErrorCode)
		}
		k.task.Sleep(k.env.Loop.Now().Add(time.Second)) // the other broker learns of the deletions
		k.check(k.commit("new", all))
	})
}

// Abandoned fetch sessions never expire, so they must neither fill the budget nor keep out new ones.
func TestFetchSessionsTakeOnlyAPartOfTheStateLimit(t *testing.T) {
	c, client, all := newClientStateCluster(t)
	for range 2 {
		sessions := 0
		c.runClients(client, func(k *loadClient) {
			m := protocoltest.Fetch(all[0].id, 0, 0)
			m.SessionEpoch = 0
			for range 200 {
				r := roundTrip[*protocol.FetchResponse](k, all[0].leader, m)
				k.check(r.ErrorCode)
				sessions += int(min(r.SessionId, 1))
			}
		})
		if got := c.nodes[all[0].leader-1].metrics().ClientStateBytes; sessions == 0 || got > clientStateLimit/4 {
			t.Errorf("%d new sessions take %d bytes, and the limit is %d", sessions, got, clientStateLimit)
		}
		c.advance(121 * time.Second)
	}
}
