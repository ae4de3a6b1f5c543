package replicas

// In this scenario the links between brokers fail, while all of them reach the controller. A leader
// that its followers cannot reach must hand over, and no other leader may (rule S30).

import (
	"fmt"
	"time"

	"barnabas/sim/scenario"
)

// handoverTime covers the lag, three ISR checks and the changes of the metadata.
const handoverTime = maxReplicaLag*5/2 + time.Second

func handoverSetup(d *scenario.Draws) scenario.Setup {
	return electionsSetup(d).With("replica.lag.time.max.ms", millis(maxReplicaLag))
}

func playHandover(r *scenario.Run) {
	scenario.Pick(r, leaderIsUnreachable, leaderIsUnreachable, followersLeaveInTurn, allLinksFail, leaderStays)(r)
}

// awaitWritable waits until the partition has another leader than old, and an ISR of two.
func awaitWritable(r *scenario.Run, old int32) {
	r.Within(handoverTime, func() string {
		if p := r.Partition(electionTopic, 0); p.Leader == old || len(p.ISR) < 2 {
			return fmt.Sprintf("broker %d has not handed over: the leader is %d, and the ISR is %d", old, p.Leader, p.ISR)
		}
		return ""
	})
}

func leaderIsUnreachable(r *scenario.Run) {
	a, b, c := createElectionTopic(r, "2")
	r.Write(electionTopic, 0, r.Values("before"))
	r.Step("brokers %d and %d cannot reach their leader %d", b, c, a)
	r.Cut(a, b, c)
	awaitWritable(r, a)
	r.Write(electionTopic, 0, r.Values("after"))
	r.Mend()
	expectValues(r, "before", "after")
}

// followersLeaveInTurn commits a record without the first follower, which must not be elected.
func followersLeaveInTurn(r *scenario.Run) {
	a, b, c := createElectionTopic(r, "2")
	r.Step("broker %d cannot reach its leader %d", b, a)
	r.Cut(a, b)
	r.Sleep(handoverTime)
	r.Write(electionTopic, 0, r.Values("missed"))
	r.Step("neither can broker %d", c)
	r.Cut(a, c)
	awaitWritable(r, a)
	scenario.Same(r, "the new leader", r.Partition(electionTopic, 0).Leader, c)
	r.Write(electionTopic, 0, r.Values("after"))
	r.Mend()
	expectValues(r, "missed", "after")
}

// allLinksFail leaves no leader that could help, so handovers must become rare.
func allLinksFail(r *scenario.Run) {
	a, b, c := createElectionTopic(r, "2")
	r.Write(electionTopic, 0, r.Values("before"))
	r.Step("no broker can reach another")
	r.Cut(a, b, c)
	r.Cut(b, c)
	// Each of three replicas waits 1, 2, 4 and 8 times half the lag, which takes 22.5 lags in all.
	const lags, most = 30, 12
	r.Sleep(lags * maxReplicaLag)
	if n := r.Partition(electionTopic, 0).LeaderEpoch; n < 3 || n > most {
		r.Wrong("handovers within %v: got %d, want 3 to %d", lags*maxReplicaLag, n, most)
	}
	r.Mend()
	expectValues(r, "before")
}

// leaderStays covers the cases in which the leader accepts writes, or may not be at fault.
func leaderStays(r *scenario.Run) {
	minISR := scenario.Pick(r, "1", "2", "3")
	a, b, c := createElectionTopic(r, minISR)
	r.Step("with min.insync.replicas=%s, broker %d cannot reach its leader %d", minISR, b, a)
	r.Cut(a, b)
	switch minISR {
	case "1":
		r.Cut(a, c)
	case "2":
		r.Kill(c)
	}
	r.Sleep(2 * handoverTime)
	scenario.Same(r, "the leader epoch", r.Partition(electionTopic, 0).LeaderEpoch, 0)
	r.Mend()
	if minISR == "2" {
		r.Start(c)
	}
	r.Calm()
}
