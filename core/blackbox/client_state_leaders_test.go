package blackbox

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"barnabas/core/protocol"
	"barnabas/fuzz/sample"
)

// leaderChanges has events that leave some brokers with more than their part of the leaderships.
var leaderChanges = map[string]func(*cluster){
	"failover": func(c *cluster) { c.nodes[2].crash(true) },
	"rolling restart": func(c *cluster) {
		for _, n := range c.nodes {
			c.stop(n)
			n.start()
			c.awaitAllReady()
			c.advance(3 * time.Second)
		}
	},
	"full restart": func(c *cluster) {
		c.stop(c.nodes[2])
		c.stop(c.nodes[1])
		c.stop(c.nodes[0])
		for _, n := range c.nodes {
			n.start()
		}
		c.awaitAllReady()
	},
}

// stateBytes returns the usage of each running broker.
func (c *cluster) stateBytes() (all []int64) {
	for _, n := range c.nodes {
		if n.broker != nil {
			all = append(all, n.metrics().ClientStateBytes)
		}
	}
	return all
}

// growState creates state of the kind until some broker has the given percentage of the limit.
func (c *cluster) growState(kind string, percent int64, all []loadPartition) (names []string) {
	client := c.newLoadClients(1)
	for !c.t.Failed() && slices.Max(c.stateBytes()) < clientStateLimit*percent/100 {
		names = append(names, fmt.Sprint(len(names)))
		c.runClients(client, func(k *loadClient) { k.check(stateCreators[kind](k, names[len(names)-1], all)) })
	}
	return names
}

// Rule A11. Each kind is larger than its reserve, so that only the total decides.
func TestAdmissionDoesNotDependOnLeaders(t *testing.T) {
	for name, change := range sample.EveryKey(t, 3, leaderChanges) {
		for _, isFull := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, full=%t", name, isFull), func(t *testing.T) {
				c, client, all := newClientStateCluster(t, noLeaderReturn)
				running := &loadProducer{id: 1 << 30}
				c.runClients(client, func(k *loadClient) {
					running.loadClient = k
					k.check(running.write(all[:1]))
				})
				c.growState("producers", 15, all)
				c.growState("transactional IDs", 30, all)
				groups, want := c.growState("offsets", 70, all), protocol.ErrNone
				if isFull {
					c.runClients(client, func(k *loadClient) { groups, want = k.fill("offsets", all), protocol.ErrPolicyViolation })
				}
				c.advance(time.Second)
				before := slices.Max(c.stateBytes())

				change(c)
				c.advance(15 * time.Second)
				after := c.stateBytes()
				if slices.Min(after) < before*99/100 || slices.Max(after) > min(before*101/100, clientStateLimit*11/10) {
					t.Errorf("bytes of state: got %d, want the earlier %d, within the limit of %d", after, before, clientStateLimit)
				}
				all = c.partitionsOf("t0")
				c.runClients(c.newLoadClients(1), func(k *loadClient) {
					for _, group := range groups {
						k.check(k.commit(group, all))
					}
					k.check(k.join(groups[0], "member"))
					k.check(stateCreators["transactional IDs"](k, "0", all))
					k.check(stateCreators["share sessions"](k, "member", all))
					running.loadClient, running.sequence = k, 0
					k.check(running.write(all[1:]))
					for _, kind := range []string{"offsets", "transactional IDs", "producers"} {
						for _, name := range []string{"7000", "7001", "7002"} {
							if got := stateCreators[kind](k, name, all[:3]); got != want {
								t.Errorf("new %s: got %v, want %v", kind, got, want)
							}
						}
					}
				})
			})
		}
	}
}

func TestOneGroupMayTakeTheWholeStateLimit(t *testing.T) {
	c, _, all := newClientStateCluster(t)
	c.growState("members", 95, all)
	c.advance(time.Second)
	if got := c.stateBytes(); slices.Min(got) != slices.Max(got) {
		t.Errorf("bytes of state: got %d, want the same on all replicas", got)
	}
}

// A follower with more replicas or a lower limit than its leaders must be able to take over too.
func TestFullFollowerStopsNewClients(t *testing.T) {
	c, client, all := newClientStateCluster(t)
	groups := c.growState("offsets", 50, all)
	c.alterConfig(brokerResource, "3", "client.state.max.bytes", fmt.Sprint(clientStateLimit/4))
	expectNewGroups := func(want protocol.Error) {
		t.Helper()
		c.runClients(client, func(k *loadClient) {
			k.check(k.join(groups[0], fmt.Sprint("member", int16(want))))
			for i := range 12 {
				if got := k.commit(fmt.Sprint("new", i), all[:1]); got != want {
					t.Errorf("new group %d: got %v, want %v", i, got, want)
				}
			}
		})
	}
	c.advance(time.Second)
	expectNewGroups(protocol.ErrPolicyViolation)
	if !c.logged("broker 3, which replicates __consumer_offsets-") {
		t.Error("no leader has named the full broker")
	}
	c.nodes[2].crash(true)
	c.advance(15 * time.Second)
	expectNewGroups(protocol.ErrNone)
}

// The search for a running producer covers 4096 replicas around the partition that it writes to.
func TestRunningProducerIsFoundAmongManyReplicas(t *testing.T) {
	const maxSearchedReplicas = 4096
	c := newCluster(t, 1, 1, largeJournal...)
	c.awaitAllReady()
	c.createTopicWith("t", maxSearchedReplicas+1, 1)
	all := c.partitionsOf("t")
	c.wait("the partitions are open", func() bool { return c.nodes[0].broker.Replicas().Len() == len(all) })
	write := func(id int64, partition int) (code protocol.Error) {
		c.runClients(c.newLoadClients(1), func(k *loadClient) {
			code = (&loadProducer{loadClient: k, id: id}).write(all[partition:][:1])
		})
		return code
	}
	for id := range int64(100) {
		write(id, 0)
	}
	c.alterConfig(brokerResource, "", "client.state.max.bytes", "4000")
	c.advance(time.Second)
	got := []protocol.Error{write(1, maxSearchedReplicas/2), write(2, maxSearchedReplicas), write(100, 1)}
	if want := []protocol.Error{protocol.ErrNone, protocol.ErrPolicyViolation, protocol.ErrPolicyViolation}; !slices.Equal(got, want) {
		t.Errorf("writes of a near, a distant and a new producer: got %v, want %v", got, want)
	}
}
