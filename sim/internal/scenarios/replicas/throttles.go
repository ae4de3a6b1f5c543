package replicas

// The throttles scenario reassigns two partitions from one follower to another broker and checks
// the copy time against the throttle rate (KIP-73). Both partitions share the rate, and it does not
// apply to in-sync replicas.

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"barnabas/sim/scenario"
)

const (
	throttledTopic      = "moved"
	batchesPerPartition = 12
	throttledBatchBytes = 1000
	copyRate            = 4 * throttledBatchBytes // bytes per second
	copyTime            = 2 * batchesPerPartition * throttledBatchBytes * time.Second / copyRate
	// copyBurst is how far a follower may get ahead of the rate: one fetch returns up to a second's
	// worth of bytes for each partition.
	copyBurst = 2 * time.Second
)

func throttlesSetup(*scenario.Draws) scenario.Setup { return scenario.Setup{Brokers: 3} }

type throttleModel struct {
	r                *scenario.Run
	leader, from, to int32
	side             string // where the throttle applies: "leader" or "follower"
	rateBroker       string // the broker whose config sets the rate; "" is the cluster default
}

var throttledPartitions = [...]int32{0, 1}

func playThrottles(r *scenario.Run) {
	ids := scenario.Shuffled(r, r.Brokers())
	t := &throttleModel{r: r, leader: ids[0], from: ids[1], to: ids[2], side: scenario.Pick(r, "leader", "follower")}
	r.MakeTopicOn(throttledTopic, [][]int32{ids[:2], ids[:2]})
	applies := t.configureThrottle()
	t.fill()
	begun := r.Now()
	t.reassign([]int32{t.leader, t.to})
	switch {
	case !applies:
		t.await(time.Second, t.to)
	case r.OneIn(2):
		t.await(copyTime+copyBurst, t.to)
		if took := r.Now().Sub(begun); took < copyTime-copyBurst {
			r.Wrong("the reassignment took %v, but needs %v at the throttled rate", took, copyTime)
		}
	default:
		r.Sleep(time.Second)
		scenario.Pick(r, t.cancel, t.removeThrottle, t.restartBroker, t.missCompletion)()
	}
	for _, index := range throttledPartitions {
		r.ElectLeader(throttledTopic, index, without(r.Partition(throttledTopic, index).Replicas, t.leader)[0])
		scenario.Same(r, "records after the reassignment",
			len(r.Read(throttledTopic, index, 0, false)), batchesPerPartition)
	}
}

// configureThrottle sets random throttle configs and reports whether they apply to the
// reassignment.
func (t *throttleModel) configureThrottle() bool {
	by := t.leader
	if t.side == "follower" {
		by = t.to
	}
	fitting := []string{"*", fmt.Sprintf("0:%d,1:%d", by, by)}
	list := scenario.Pick(t.r, fitting[0], fitting[0], fitting[1], fitting[1], fmt.Sprintf("0:%d,1:%d,2:%d", t.from, t.from, by))
	t.rateBroker = scenario.Pick(t.r, "", fmt.Sprint(by))
	t.r.Step("the %s throttles %s, with the rate of broker %q", t.side, list, t.rateBroker)
	t.r.Set(scenario.TopicSettings, throttledTopic, t.side+".replication.throttled.replicas", list)
	t.r.Set(scenario.BrokerSettings, t.rateBroker, t.side+".replication.throttled.rate", strconv.Itoa(copyRate))
	return slices.Contains(fitting, list)
}

func (t *throttleModel) fill() {
	const overhead = 70 // bytes of a one-record batch besides the value
	begun := t.r.Now()
	for range batchesPerPartition {
		for _, index := range throttledPartitions {
			t.r.Write(throttledTopic, index, t.r.Values(strings.Repeat("x", throttledBatchBytes-overhead)))
		}
	}
	if took := t.r.Now().Sub(begun); took > copyTime/3 {
		t.r.Wrong("the in-sync follower took %v to copy the records", took)
	}
}

// reassign reassigns both partitions. Nil cancels the reassignment.
func (t *throttleModel) reassign(replicas []int32) {
	t.r.Step("reassign the partitions to %d", replicas)
	for _, index := range throttledPartitions {
		t.r.BeginReassignment(throttledTopic, index, replicas)
	}
}

// await waits until the leader and the given follower are the only replicas, and the third broker,
// if running, has deleted its logs.
func (t *throttleModel) await(limit time.Duration, follower int32) {
	t.r.Within(limit, func() string {
		for _, index := range throttledPartitions {
			if p := t.r.Partition(throttledTopic, index); !slices.Equal(p.Replicas, []int32{t.leader, follower}) || !sameSet(p.ISR, p.Replicas) {
				return fmt.Sprintf("partition %d has replicas %d and ISR %d", index, p.Replicas, p.ISR)
			}
			for _, id := range without(t.r.Serving(), t.leader, follower) {
				if t.r.Process(id).Directory().Find(t.r.TopicID(throttledTopic), index) != nil {
					return fmt.Sprintf("broker %d still has a log of partition %d", id, index)
				}
			}
		}
		return ""
	})
}

// cancel cancels the reassignment. Sometimes it then starts it again, and the new replica copies
// everything again.
func (t *throttleModel) cancel() {
	t.reassign(nil)
	if t.await(time.Second, t.from); t.r.OneIn(2) {
		t.reassign([]int32{t.leader, t.to})
		t.await(copyTime+2*copyBurst, t.to)
	}
}

func (t *throttleModel) removeThrottle() {
	t.r.Step("the throttle is lifted")
	if t.r.OneIn(2) {
		t.r.Set(scenario.BrokerSettings, t.rateBroker, t.side+".replication.throttled.rate", "")
	} else {
		t.r.Set(scenario.TopicSettings, throttledTopic, t.side+".replication.throttled.replicas", "")
	}
	t.await(copyBurst+3*time.Second/2, t.to) // the follower first waits out the throttle for what it has copied
}

func (t *throttleModel) restartBroker() {
	id := scenario.Pick(t.r, t.r.Controller(), t.leader, t.to)
	t.r.Step("restart broker %d during the reassignment", id)
	t.r.Restart(id)
	t.await(time.Second, t.to)
}

// missCompletion keeps the old follower down while the reassignment completes. It must delete its
// logs when it restarts.
func (t *throttleModel) missCompletion() {
	t.r.Step("broker %d is down until the reassignment completes", t.from)
	t.r.End(t.from)
	t.await(scenario.RecoveryTimeout, t.to)
	t.r.Start(t.from)
	t.await(time.Second, t.to)
}
