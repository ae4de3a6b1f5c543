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
)

// recoveryTime is slightly longer than replicas need to rejoin the ISR.
const recoveryTime = 6 * time.Second

// maxFaultDuration exceeds the default consumer session timeout of 45 seconds.
const maxFaultDuration = time.Minute

// plannedFault is a fault that has not begun yet. If its Action is "", a request fault is chosen
// when it begins.
type plannedFault struct {
	Fault
	guard *Broker // if set, the fault is skipped unless this broker and the cluster are healthy
	key   uint64  // the random key for choosing the request fault
}

// The actions to choose from. Repeated entries are more likely.
var (
	brokerChoices = []string{
		"Kill", "Kill", "PowerCut", "Stop", "CutOff", cutOffClients, "Pause", "SlowDisk", "FillDisk", "FailDisk",
	}
	instanceChoices = []string{
		"Kill", "Kill", "Stop", "Pause", "CutOff", "PauseAndReplace", "PauseAndReplace", "CutOffAndReplace",
	}
	troubleRules = []string{
		"Produce lose=answer times=2", "OffsetCommit lose=answer times=1", "SyncGroup lose=answer times=1", "EndTxn lose=answer times=1",
	}
)

// planRandomFaults plans independent sequences of faults: one for the brokers, and two for each
// instance.
func (c *Cluster) planRandomFaults(lasts time.Duration, kinds []FaultKind) (all []plannedFault) {
	isWanted := func(kind FaultKind) bool { return len(kinds) == 0 || slices.Contains(kinds, kind) }
	if isWanted(BrokerFaults) {
		all = c.planBrokerFaults(lasts, nil)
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
	for at := range all { // for a readable Schedule
		f := &all[at]
		f.At, f.For = f.At.Truncate(time.Millisecond), f.For.Truncate(time.Millisecond)
	}
	return slices.DeleteFunc(all, func(f plannedFault) bool { return f.For == 0 })
}

// planBrokerFaults plans faults that do not overlap, chosen from brokerChoices and the rules.
func (c *Cluster) planBrokerFaults(lasts time.Duration, rules []string) (all []plannedFault) {
	actions := slices.Concat(brokerChoices, rules)
	for at, n := time.Duration(0), uint64(0); at < lasts; n++ {
		choose := func(bound time.Duration, what uint64) time.Duration {
			return time.Duration(c.world.Kernel.Random.Below(uint64(bound), streamBrokerFaults, uint64(c.nemesis.rounds+1), n, what))
		}
		at += choose(min(10*time.Second, lasts/4+1), 0)
		duration := min(time.Second+choose(maxFaultDuration, 3), lasts-at)
		f := plannedFault{
			Fault: Fault{At: at, For: duration, Action: actions[choose(time.Duration(len(actions)), 1)]},
			guard: c.brokers[choose(time.Duration(len(c.brokers)), 2)],
		}
		if slices.Contains(rules, f.Action) {
			f.For = 0
		} else if f.Action != cutOffClients {
			f.Broker = f.guard.id
		}
		if duration > 0 {
			all = append(all, f)
		}
		at += duration + recoveryTime
	}
	return all
}

// Limits of the faults of one instance. Half of its faults are short, and do not expire a session.
const (
	maxHealthyDuration    = 40 * time.Second
	maxShortFaultDuration = 10 * time.Second
	maxLongFaultDuration  = 75 * time.Second
	maxRuleDuration       = 20 * time.Second
)

// planSequence plans the instance faults or the request faults of one target.
func (c *Cluster) planSequence(lasts time.Duration, stream env.Stream, instance string, index int) (all []plannedFault) {
	for at, n := time.Duration(0), uint64(0); ; n++ {
		random := func(what uint64) uint64 {
			return c.world.Kernel.Random.Uint64(stream, uint64(c.nemesis.rounds), uint64(index), n, what)
		}
		if at += time.Duration(random(0) % uint64(min(maxHealthyDuration, lasts/2+1))); at >= lasts {
			return all
		}
		f, longest := plannedFault{Fault: Fault{At: at, Instance: instance}, key: random(1)}, maxRuleDuration
		if stream == streamInstanceFaults {
			f.Action = pick(instanceChoices, f.key)
			longest = pick([]time.Duration{maxShortFaultDuration, maxLongFaultDuration}, random(2))
		}
		f.For = min(time.Second+time.Duration(random(3)%uint64(longest)), lasts-at)
		all, at = append(all, f), at+f.For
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
// client has sent one type more or less.
func (c *Cluster) chooseRule(i *Instance, key uint64) (rule string) {
	sent := c.nemesis.sent
	if i != nil {
		sent = i.sent
	}
	random := func(what int) uint64 { return c.world.Kernel.Random.Uint64(streamRequestFaults, key, uint64(what)) }
	best := uint64(0)
	for at, row := range retriableErrors {
		times, wasSent := sent[row.request]
		isRecent := times.earlier > 0 && c.world.Kernel.Now().Sub(times.earlier) < recentRequestAge
		if rank := random(at); wasSent && (isRecent || random(-1)%4 == 0) && rank >= best {
			effect := pick([]string{"lose=response", "error=" + pick(row.errors, random(-2))}, random(-3))
			best, rule = rank, fmt.Sprintf("%s %s times=%d", row.request, effect, pick([]int{1, 1, 2, 5}, random(-4)))
		}
	}
	return rule
}
