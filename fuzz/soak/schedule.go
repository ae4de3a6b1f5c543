//go:build unix

package main

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"
)

type faultKind int

const (
	killAll           faultKind = iota
	killAllInRecovery           // kill all, then kill each again while it recovers
	pauseShort                  // SIGSTOP for less than the broker session
	pauseLong                   // SIGSTOP for longer than the broker session
	terminateAll

	// The remaining kinds need three brokers.
	killOne           // restarted at once, usually before the controller notices
	killOneFailover   // restarted after the other two have served every partition
	killOneInRecovery // killed again while it recovers
	killAllTwoReturn  // the third is restarted after the other two have served every partition
	terminateOne
	flipBits
	removeFiles
	faultKinds
)

const (
	// requiredFaults is the number of faults at the start of a schedule that are injected however
	// short the run is: killAll and killAllInRecovery.
	requiredFaults = 2

	brokerSession = 9 * time.Second // the default of broker.session.timeout.ms
)

type fault struct {
	kind   faultKind
	broker int           // index of the broker that the kind singles out
	delay  time.Duration // load before the fault
	pause  time.Duration // minimum length of a SIGSTOP
	// killPoints are the moments of the kills during recovery, as fractions of a recovery's length.
	// A disk fault uses the first to choose its target.
	killPoints [2]float64
}

func (f fault) String() string {
	id := f.broker + 1
	recovery := fmt.Sprintf("and again at %.0f%% and %.0f%% of recovery", 100*f.killPoints[0], 100*f.killPoints[1])
	pause := fmt.Sprintf("SIGSTOP broker %d for %v", id, f.pause)
	return fmt.Sprintf("after %v, %s", f.delay, [faultKinds]string{
		killAll:           "kill -9 all brokers",
		killAllInRecovery: "kill -9 all brokers, " + recovery,
		pauseShort:        pause,
		pauseLong:         pause + " (longer than its session)",
		terminateAll:      "SIGTERM all brokers",
		killOne:           fmt.Sprintf("kill -9 broker %d and restart it at once", id),
		killOneFailover:   fmt.Sprintf("kill -9 broker %d and restart it after the failover", id),
		killOneInRecovery: fmt.Sprintf("kill -9 broker %d, %s", id, recovery),
		killAllTwoReturn:  fmt.Sprintf("kill -9 all brokers and resume without broker %d", id),
		terminateOne:      fmt.Sprintf("SIGTERM broker %d", id),
		flipBits:          fmt.Sprintf("flip bits in the segments of broker %d", id),
		removeFiles:       fmt.Sprintf("restart broker %d without a partition directory", id),
	}[f.kind])
}

// schedule is an endless sequence of faults that depends only on the seed and the configuration. It
// goes through all kinds in random order before it repeats one.
type schedule struct {
	random  *rand.Rand
	brokers int
	pending []faultKind
}

func newSchedule(seed uint64, c configuration) *schedule {
	s := &schedule{random: rand.New(rand.NewPCG(seed, uint64(slices.Index(configurations, c)))), brokers: c.brokers}
	s.refill(requiredFaults)
	return s
}

// refill queues every kind once. The first fixed kinds keep their places.
func (s *schedule) refill(fixed int) {
	end := faultKinds
	if s.brokers == 1 {
		end = killOne
	}
	for kind := range end {
		s.pending = append(s.pending, kind)
	}
	rest := s.pending[fixed:]
	s.random.Shuffle(len(rest), func(i, j int) { rest[i], rest[j] = rest[j], rest[i] })
}

func (s *schedule) next() fault {
	if len(s.pending) == 0 {
		s.refill(0)
	}
	f := fault{
		kind:       s.pending[0],
		broker:     s.random.IntN(s.brokers),
		delay:      s.between(500*time.Millisecond, 4*time.Second),
		killPoints: [2]float64{s.random.Float64(), s.random.Float64()},
	}
	s.pending = s.pending[1:]
	switch f.kind {
	case pauseShort:
		f.pause = s.between(200*time.Millisecond, 3*time.Second)
	case pauseLong:
		f.pause = s.between(brokerSession+time.Second, brokerSession+3*time.Second)
	}
	return f
}

func (s *schedule) between(low, high time.Duration) time.Duration {
	return (low + time.Duration(s.random.Int64N(int64(high-low)))).Truncate(time.Millisecond)
}
