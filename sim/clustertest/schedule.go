package clustertest

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/net/fault"
)

// Schedule is one run of a test, with fixed faults in place of random ones. Explore prints the
// Schedule of a failure.
type Schedule struct {
	Seed   uint64 // determines the latencies
	Faults []Fault

	Subtest string // the subtest that calls Explore, such as "batch/large"; "" for the test itself
	Call    int    // which call of Explore in that test, starting at 0
}

// Fault is a fault of a Schedule.
type Fault struct {
	Round int           // which call of RandomFaults injects it, starting at 0
	At    time.Duration // since the start of that call
	For   time.Duration // 0 is valid only for a request fault, which then lasts for the whole call

	// The target is a broker's ID, an instance's name or AnyInstance, or neither for all clients.
	Broker   int
	Instance string

	// Action is one of these:
	//   - for a broker: Kill, PowerCut, Stop, Pause, CutOff, SlowDisk, FillDisk, FailDisk, or
	//     CutOffFromBrokers, which leaves its clients connected
	//   - for an instance: Kill, Stop, Pause, CutOff, PauseAndReplace, CutOffAndReplace or Evict
	//   - for an instance, ending after For at the latest: PauseAndEvict, which resumes the process
	//     once another instance has taken its partitions, or DelayAndKill, which holds one Produce
	//     request and kills the process once it has committed the records that it had fetched
	//   - for all clients: CutOffClients
	//   - for an instance or all clients: a request fault, such as "EndTxn lose=response times=1"
	Action string

	// After, if set, delays an instance's fault from At until the instance gets a response to this
	// request: Produce, OffsetCommit, TxnOffsetCommit, EndTxn, ShareAcknowledge, or a Fetch that
	// returns records.
	After string

	// Before is like After, but only for Kill, PauseAndEvict and DelayAndKill: the fault begins when
	// the instance sends this request, which takes no effect. DelayAndKill needs Produce.
	Before string

	// Topic, if set, limits After to the requests that name this topic.
	Topic string

	// Delay, if set, is how long a sync takes under SlowDisk, instead of 50 ms.
	Delay time.Duration
}

// Replay calls a test that uses Explore, and makes it run only the given schedule:
//
//	func TestLedgerSeed7(t *testing.T) {
//		faults := []clustertest.Fault{
//			{At: 12 * time.Second, For: time.Minute, Instance: "ledger-1", Action: "Pause"},
//		}
//		clustertest.Replay(t, TestLedger, clustertest.Schedule{Seed: 7, Faults: faults})
//	}
//
// RandomFaults then injects the schedule's faults. Faults that the test injects itself
// are unchanged.
func Replay(t *testing.T, test func(t *testing.T), schedule Schedule) {
	t.Helper()
	if test == nil {
		t.Fatal("clustertest: Replay: test is nil")
	}
	for at, f := range schedule.Faults {
		if err := f.Validate(); err != nil {
			t.Fatalf("clustertest: Replay: Faults[%d]: %v", at, err)
		}
	}
	r := &replay{Schedule: schedule, Test: strings.TrimSuffix(t.Name()+"/"+schedule.Subtest, "/")}
	replays.Store(t.Name(), r)
	t.Cleanup(func() {
		replays.Delete(t.Name())
		if !r.wasReached.Load() && !t.Failed() && !t.Skipped() {
			t.Errorf("clustertest: Replay: the test has no call of Explore with Subtest %q and Call %d",
				schedule.Subtest, schedule.Call)
		}
	})
	test(t)
}

// Validate checks what can be checked without a cluster.
func (f *Fault) Validate() error {
	_, isBrokerAction := brokerActions[f.Action]
	_, isInstanceAction := instanceActions[f.Action]
	isValidAfter := slices.Contains(triggerRequests, f.After) || f.After == afterFetch.after
	allowsBefore := f.Action == "Kill" || f.isWatched()
	switch {
	case f.Round < 0 || f.At < 0 || f.For < 0 || f.Broker < 0:
		return fmt.Errorf("negative Round, At, For or Broker: got %d, %v, %v and %d", f.Round, f.At, f.For, f.Broker)
	case f.Broker > 0 && f.Instance != "":
		return errors.New("both Broker and Instance are set")
	case f.After != "" && (f.Instance == "" || !isInstanceAction || !isValidAfter):
		return fmt.Errorf("invalid After %q; it needs an Action for an Instance, and one of %s, Fetch",
			f.After, strings.Join(triggerRequests, ", "))
	case f.Action == delayAndKill && f.Before != "Produce":
		return fmt.Errorf("%s needs the Before Produce", f.Action)
	case f.Before != "" && (f.Instance == "" || !allowsBefore || f.After != "" || !slices.Contains(triggerRequests, f.Before)):
		return fmt.Errorf("invalid Before %q; it needs the Action Kill, %s or %s for an Instance, no After, and one of %s",
			f.Before, pauseAndEvict, delayAndKill, strings.Join(triggerRequests, ", "))
	case f.Delay < 0 || f.Delay > 0 && f.Action != "SlowDisk":
		return fmt.Errorf("invalid Delay %v; it must be positive, and needs the Action SlowDisk", f.Delay)
	case f.Topic != "" && f.After == "":
		return errors.New("a Topic needs After")
	case f.Broker > 0 && !isBrokerAction:
		return fmt.Errorf("unknown Action %q for a broker; want one of %s", f.Action, listKeys(brokerActions))
	case f.Broker > 0, f.Instance != "" && isInstanceAction, f.Instance == "" && f.Action == cutOffClients:
		if f.For == 0 {
			return fmt.Errorf("%s needs a duration in For", f.Action)
		}
		return nil
	case f.Instance == "" && (isBrokerAction || isInstanceAction):
		return fmt.Errorf("%s needs a Broker or an Instance", f.Action)
	case f.Instance != "" && !f.isRule():
		return fmt.Errorf("unknown Action %q for an instance; want a request fault or one of %s", f.Action, listKeys(instanceActions))
	}
	if _, err := fault.Parse(f.Action); err != nil {
		return fmt.Errorf("invalid Action %q: %w", f.Action, err)
	}
	return nil
}

func listKeys[V any](m map[string]V) string { return strings.Join(slices.Sorted(maps.Keys(m)), ", ") }

// planReplay returns the schedule's faults for the current round.
func (c *Cluster) planReplay(lasts time.Duration) (all []plannedFault, err error) {
	for at, f := range c.nemesis.replay.Faults {
		if f.Round != c.nemesis.rounds {
			continue
		}
		planned, err := c.planFault(f, lasts)
		if err != nil {
			return nil, fmt.Errorf("Replay: Faults[%d]: %w", at, err)
		}
		all = append(all, planned)
	}
	return all, nil
}

// planFault checks a fault against the cluster and the duration of its round.
func (c *Cluster) planFault(f Fault, lasts time.Duration) (planned plannedFault, err error) {
	planned.Fault = f
	isForAny := c.isForAnyInstance(f) && (f.isRule() || f.window() != window{})
	switch {
	case f.Broker > len(c.brokers):
		err = fmt.Errorf("unknown Broker %d; the cluster has %d", f.Broker, len(c.brokers))
	case f.Instance != "" && c.findInstance(f.Instance) == nil && !isForAny:
		err = fmt.Errorf("unknown Instance %q", f.Instance)
	case f.For > lasts-f.At && (!f.isWatched() || f.At > lasts):
		err = fmt.Errorf("it ends too late: At is %v and For is %v, but the test injects faults for %v", f.At, f.For, lasts)
	case f.Broker > 0:
		planned.guard = c.brokers[f.Broker-1]
	}
	return planned, err
}

func (f *Fault) isRule() bool { return strings.Contains(f.Action, "=") }

// checkReplayed fails a test that would pass only because it never injected a scheduled fault.
func (c *Cluster) checkReplayed() {
	n := &c.nemesis
	if n.replay == nil || c.t.Failed() {
		return
	}
	if at := slices.IndexFunc(n.replay.Faults, func(f Fault) bool { return f.Round >= n.rounds }); at >= 0 {
		c.t.Errorf("clustertest: Replay: Faults[%d]: Round is %d; want less than %d, the number of calls of RandomFaults",
			at, n.replay.Faults[at].Round, n.rounds)
	}
}

// lane returns the name of the fault's target, or "" for all clients or instances.
func (f *Fault) lane() string {
	if f.Broker > 0 {
		return fmt.Sprint("broker ", f.Broker)
	}
	if f.Instance == AnyInstance {
		return ""
	}
	return f.Instance
}

// describe returns the fault's text in the log.
func (f *Fault) describe() string {
	action := f.Action
	if action == cutOffClients {
		action = clientsPartitionedText
	}
	duration := f.For.Round(time.Millisecond).String()
	if f.isWatched() {
		duration = "at most " + duration
	}
	if f.Before != "" {
		return fmt.Sprintf("%s for %s, right before its %s", action, duration, f.Before)
	}
	if f.After != "" {
		return fmt.Sprintf("%s for %s, right after its %s", action, duration, f.After)
	}
	if f.For == 0 {
		return action + " (all brokers)"
	}
	return action + " for " + duration
}

// testSource returns a Go test that replays the schedule with the named test function.
func (s *Schedule) testSource(test string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "func %sSeed%d(t *testing.T) {\n\tclustertest.Replay(t, %s, clustertest.Schedule{", test, s.Seed, test)
	fmt.Fprintf(&b, "%s%sSeed: %d, Faults: []clustertest.Fault{\n",
		fieldSource("Subtest", s.Subtest), fieldSource("Call", s.Call), s.Seed)
	for _, f := range s.Faults {
		fmt.Fprintf(&b, "\t\t{%sAt: %s, For: %s, %s%s%sAction: %q},\n", fieldSource("Round", f.Round),
			durationSource(f.At), durationSource(f.For),
			fieldSource("Broker", f.Broker), fieldSource("Instance", f.Instance),
			fieldSource("After", f.After)+fieldSource("Before", f.Before)+fieldSource("Topic", f.Topic)+fieldSource("Delay", f.Delay), f.Action)
	}
	b.WriteString("\t}})\n}\n")
	return b.String()
}

// fieldSource returns a field of a composite literal, or "" for the zero value.
func fieldSource[T cmp.Ordered](name string, value T) string {
	var zero T
	if value == zero {
		return ""
	}
	return fmt.Sprintf("%s: %#v, ", name, value)
}

func durationSource(d time.Duration) string {
	switch {
	case d == 0:
		return "0"
	case d%time.Second == 0:
		return fmt.Sprintf("%d * time.Second", d/time.Second)
	case d%time.Millisecond == 0:
		return fmt.Sprintf("%d * time.Millisecond", d.Milliseconds())
	}
	return fmt.Sprintf("%d * time.Nanosecond", d.Nanoseconds())
}
