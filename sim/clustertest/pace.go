package clustertest

import (
	"time"

	"barnabas/core/config"
)

// pace holds what differs between virtual time, where minutes cost nothing, and real time, where a
// run has seconds. Unless stated, a duration is the upper bound of a random choice.
type pace struct {
	minFault time.Duration // is added to the duration of each fault

	brokerGap   time.Duration // between two broker faults, beyond recovery
	brokerFault time.Duration
	recovery    time.Duration // exactly; slightly longer than replicas need to rejoin the ISR

	// Each instance has one sequence of instance faults, and one of request faults.
	healthy               time.Duration // between two faults of a sequence
	shortFault, longFault time.Duration // of an instance; half of the faults are short
	rule                  time.Duration // of a request fault
	ruleOverlap           time.Duration // exactly; extends a request fault, so that it outlasts a rebalance
	instanceChoices       []string      // repeated entries are more likely

	zombie                 time.Duration // exactly; how long a zombie runs after its fault has ended
	stopTimeout            time.Duration // exactly; how long a process may take to shut down
	minBackoff, maxBackoff time.Duration // before a process that has exited is restarted

	configs []config.Pair // defaults of the brokers
}

// virtualPace determines what a seed means, so it must not change. Its long faults exceed the
// default consumer session timeout of 45 seconds, and its stop timeout is that of Kubernetes.
var virtualPace = pace{
	minFault:  time.Second,
	brokerGap: 10 * time.Second, brokerFault: time.Minute, recovery: 6 * time.Second,
	healthy: 40 * time.Second, shortFault: 10 * time.Second, longFault: 75 * time.Second, rule: 20 * time.Second,
	instanceChoices: []string{
		"Kill", "Kill", "Stop", "Pause", "CutOff", "PauseAndReplace", "PauseAndReplace", "CutOffAndReplace",
	},
	zombie: 15 * time.Second, stopTimeout: 30 * time.Second, minBackoff: time.Second, maxBackoff: 16 * time.Second,
}

// realPace has brokers that fail over within its short faults. Sessions do not wait for their
// timeouts either; see expireSessions.
var realPace = pace{
	minFault:  200 * time.Millisecond,
	brokerGap: 2 * time.Second, brokerFault: 3 * time.Second, recovery: 2 * time.Second,
	healthy: time.Second, shortFault: 300 * time.Millisecond, longFault: 2 * time.Second, rule: time.Second, ruleOverlap: 3 * time.Second,
	instanceChoices: []string{
		"Kill", "Kill", "Kill", "Kill", "Kill", "Kill", "Stop", "Pause", "CutOff", "Evict", "PauseAndReplace", "CutOffAndReplace",
	},
	zombie: 2 * time.Second, stopTimeout: 30 * time.Second, minBackoff: 250 * time.Millisecond, maxBackoff: 4 * time.Second,
	configs: []config.Pair{
		{Name: "broker.heartbeat.interval.ms", Value: "250"},
		{Name: "broker.session.timeout.ms", Value: "1500"},
		{Name: "controller.quorum.election.timeout.ms", Value: "400"},
		{Name: "controller.quorum.fetch.timeout.ms", Value: "800"},
		{Name: "replica.lag.time.max.ms", Value: "3000"},
		{Name: "group.initial.rebalance.delay.ms", Value: "0"},
		{Name: "group.consumer.min.heartbeat.interval.ms", Value: "500"},
		{Name: "group.consumer.heartbeat.interval.ms", Value: "500"},
		{Name: "group.share.min.heartbeat.interval.ms", Value: "500"},
		{Name: "group.share.heartbeat.interval.ms", Value: "500"},
		{Name: "group.streams.min.heartbeat.interval.ms", Value: "500"},
		{Name: "group.streams.heartbeat.interval.ms", Value: "500"},
		{Name: "share.coordinator.state.topic.num.partitions", Value: "3"},
	},
}
