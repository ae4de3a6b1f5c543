package clustertest

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
)

// The random streams of the nemesis. They determine what a seed means, so they must not change.
const (
	streamBrokerFaults env.Stream = env.StreamSimulator + 400 + iota
	streamInstanceFaults
	streamRequestFaults
	streamRejectedSends
)

// plannedFault is a fault that has not begun yet. If its Action is "", a request fault is chosen
// when it begins.
type plannedFault struct {
	Fault
	guard *Broker // if set, the fault is skipped unless this broker and the cluster are healthy
	key   uint64  // the random key for choosing the request fault or the trigger
	waits bool    // for a trigger, even if After and Before are ""
}

// The actions to choose from. Repeated entries are more likely.
var brokerChoices = []string{
	"Kill", "Kill", "PowerCut", "Stop", "CutOff", cutOffClients, "Pause", "SlowDisk", "FillDisk", "FailDisk",
}

// planRandomFaults plans independent sequences of faults: one for the brokers, and two for each
// instance.
func (c *Cluster) planRandomFaults(lasts time.Duration, kinds []FaultKind) (all []plannedFault) {
	isWanted := func(kind FaultKind) bool { return len(kinds) == 0 || slices.Contains(kinds, kind) }
	if isWanted(BrokerFaults) {
		all = c.planBrokerFaults(lasts)
	}
	for _, i := range c.instances {
		if isWanted(InstanceFaults) {
			all = append(all, c.planSequence(lasts, streamInstanceFaults, i.name, i.index)...)
		}
		if isWanted(RequestFaults) {
			all = append(all, c.planSequence(lasts, streamRequestFaults, i.name, i.index)...)
		}
	}
	if isWanted(RequestFaults) && len(c.instances) == 0 {
		all = append(all, c.planSequence(lasts, streamRequestFaults, "", 0)...)
	}
	if slices.Contains(kinds, RejectedSends) {
		all = append(all, c.planRejectedSends(lasts)...)
	}
	for at := range all { // for a readable Schedule
		f := &all[at]
		f.At, f.For = f.At.Truncate(time.Millisecond), f.For.Truncate(time.Millisecond)
	}
	return slices.DeleteFunc(all, func(f plannedFault) bool { return f.For == 0 })
}

// rejectionsPerTarget is small, because a correct service may exit at each rejection.
const rejectionsPerTarget = 2

// planRejectedSends plans rules that each wait for one Produce request until the round ends.
func (c *Cluster) planRejectedSends(lasts time.Duration) (all []plannedFault) {
	for index := range max(1, len(c.instances)) {
		f := Fault{Action: "Produce error=INVALID_RECORD times=1"}
		if len(c.instances) > 0 {
			f.Instance = c.instances[index].name
		}
		for n := range uint64(rejectionsPerTarget) {
			at := c.world.Kernel.Random.Below(uint64(lasts-lasts/4), streamRejectedSends, uint64(c.nemesis.rounds), uint64(index), n)
			f.At, f.For = time.Duration(at), lasts-time.Duration(at)
			all = append(all, plannedFault{Fault: f})
		}
	}
	return all
}

// planBrokerFaults plans faults that do not overlap, chosen from brokerChoices.
func (c *Cluster) planBrokerFaults(lasts time.Duration) (all []plannedFault) {
	for at, n := time.Duration(0), uint64(0); at < lasts; n++ {
		choose := func(bound time.Duration, what uint64) time.Duration {
			return time.Duration(c.world.Kernel.Random.Below(uint64(bound), streamBrokerFaults, uint64(c.nemesis.rounds+1), n, what))
		}
		at += choose(min(c.pace.brokerGap, lasts/4+1), 0)
		duration := min(c.pace.minFault+choose(c.pace.brokerFault, 3), lasts-at)
		f := plannedFault{
			Fault: Fault{At: at, For: duration, Action: brokerChoices[choose(time.Duration(len(brokerChoices)), 1)]},
			guard: c.brokers[choose(time.Duration(len(c.brokers)), 2)],
		}
		if f.Action != cutOffClients {
			f.Broker = f.guard.id
		}
		if duration > 0 {
			all = append(all, f)
		}
		at += duration + c.pace.recovery
	}
	return all
}

// planSequence plans the instance faults or the request faults of one target.
func (c *Cluster) planSequence(lasts time.Duration, stream env.Stream, instance string, index int) (all []plannedFault) {
	for at, n := time.Duration(0), uint64(0); ; n++ {
		random := func(what uint64) uint64 {
			return c.world.Kernel.Random.Uint64(stream, uint64(c.nemesis.rounds), uint64(index), n, what)
		}
		if at += time.Duration(random(0) % uint64(min(c.pace.healthy, lasts/2+1))); at >= lasts {
			return all
		}
		f, longest := plannedFault{Fault: Fault{At: at, Instance: instance}, key: random(1)}, c.pace.rule
		if stream == streamInstanceFaults {
			f.Action, f.waits = pick(c.pace.instanceChoices, f.key), c.isRealTime()
			longest = pick([]time.Duration{c.pace.shortFault, c.pace.longFault}, random(2))
		}
		f.For = min(c.pace.minFault+time.Duration(random(3)%uint64(longest)), lasts-at)
		if at += f.For; stream == streamRequestFaults {
			f.For = min(f.For+c.pace.ruleOverlap, lasts-f.At)
		}
		all = append(all, f)
	}
}

func pick[T any](choices []T, random uint64) T { return choices[random%uint64(len(choices))] }

// requestTimes has the last two times at which a client sent each request type, by API name. The
// earlier one is 0 after the first request.
type requestTimes map[string]struct{ earlier, last task.Instant }

var (
	leaderErrors      = []string{"NOT_LEADER_OR_FOLLOWER", "KAFKA_STORAGE_ERROR"}
	coordinatorErrors = []string{"NOT_COORDINATOR", "COORDINATOR_NOT_AVAILABLE", "COORDINATOR_LOAD_IN_PROGRESS"}
	transactionErrors = append([]string{"CONCURRENT_TRANSACTIONS"}, coordinatorErrors...)
)

// retriableErrors lists the request types that random faults hit, each with the retriable errors
// that a broker may return for it.
var retriableErrors = []struct {
	request string
	errors  []string
}{
	{"Produce", append([]string{"NOT_ENOUGH_REPLICAS", "REQUEST_TIMED_OUT"}, leaderErrors...)},
	{"Fetch", leaderErrors},
	{"ListOffsets", leaderErrors},
	{"ShareFetch", leaderErrors},
	{"ShareAcknowledge", leaderErrors},
	{"FindCoordinator", []string{"COORDINATOR_NOT_AVAILABLE"}},
	{"JoinGroup", coordinatorErrors},
	{"SyncGroup", []string{"NOT_COORDINATOR", "COORDINATOR_NOT_AVAILABLE"}},
	{"Heartbeat", []string{"NOT_COORDINATOR", "COORDINATOR_NOT_AVAILABLE"}},
	{"ConsumerGroupHeartbeat", coordinatorErrors},
	{"ShareGroupHeartbeat", coordinatorErrors},
	{"OffsetCommit", coordinatorErrors},
	{"OffsetFetch", coordinatorErrors},
	{"TxnOffsetCommit", coordinatorErrors},
	{"InitProducerId", coordinatorErrors},
	{"AddPartitionsToTxn", transactionErrors},
	{"AddOffsetsToTxn", transactionErrors},
	{"EndTxn", transactionErrors},
}

// recentRequestAge is the period in which two requests of a type make a third one likely.
const recentRequestAge = 12 * time.Second

// chooseRule returns a request fault for a request type that the instance has sent, or "" if there
// is none. A nil instance means the clients that use Dial. Three in four rules need a recent
// request type. The type with the highest random rank wins, so the choice rarely changes if the
// client has sent one type more or less. In real time, half of the rules go to a trigger request.
func (c *Cluster) chooseRule(i *Instance, key uint64) (rule string) {
	sent := c.nemesis.sent
	if i != nil {
		sent = i.sent
	}
	random := func(what int) uint64 { return c.world.Kernel.Random.Uint64(streamRequestFaults, key, uint64(what)) }
	best, prefersTriggers := uint64(0), c.isRealTime() && random(-5)%2 == 0
	for at, row := range retriableErrors {
		times, wasSent := sent[row.request]
		isRecent := times.earlier > 0 && c.world.Kernel.Now().Sub(times.earlier) < recentRequestAge
		rank := random(at)
		if prefersTriggers && !slices.Contains(triggerRequests, row.request) {
			rank >>= 32
		}
		if wasSent && (isRecent || random(-1)%4 == 0) && rank >= best {
			effect := pick([]string{"lose=response", "error=" + pick(row.errors, random(-2))}, random(-3))
			if c.isRealTime() && row.request == "JoinGroup" { // a member that never learns its ID stalls the group for its session timeout
				effect = "error=" + pick(row.errors, random(-2))
			}
			best, rule = rank, fmt.Sprintf("%s %s times=%d", row.request, effect, pick([]int{1, 1, 2, 5}, random(-4)))
		}
	}
	return rule
}
