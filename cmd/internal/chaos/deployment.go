package chaos

import (
	"slices"
	"time"

	"barnabas/sim/clustertest"
)

// deployment is a rolling restart under load. Unlike the fault Stop, which ends at a fixed time, it
// gives each process its whole grace period.
var deployment = fault{Action: "deployment"}

const (
	gracePeriod = 30 * time.Second // of clustertest.Instance.Stop, as in Kubernetes

	// usualRestart is how long an instance's turn takes beyond its start: two rebalances, which wait
	// for a heartbeat each, and some work.
	usualRestart = 8 * time.Second
)

// assigningHeartbeats are those of the group protocols that need no SyncGroup request.
var assigningHeartbeats = []string{"ConsumerGroupHeartbeat", "ShareGroupHeartbeat", "StreamsGroupHeartbeat"}

// sharesGroup reports whether two instances are certainly in one group, because there are fewer groups.
func (r *seedRun) sharesGroup() bool {
	groups := make(map[string]bool)
	for key := range r.groups.commits {
		groups[key.group] = true
	}
	members := r.service.countSenders(slices.Concat(assigningHeartbeats, []string{"SyncGroup"})...)
	return 0 < len(groups) && len(groups) < members
}

func (e *experiment) deploymentTarget() target {
	name := "a rolling restart"
	if e.hasRevoked {
		name += " with a rebalance of a live member"
	}
	return target{name: name, faults: []fault{deployment}}
}

// deploy restarts one instance after the other, and feeds inputs until at most count have been sent.
func (r *seedRun) deploy(count int) error {
	sent, hasRebalanced := r.feeder.sent.Load(), false
	for at, i := range r.service.instances {
		r.showFeeding("restarting " + i.name)
		share := r.share(count, 1/float64(r.instances-at))
		err := r.feedThroughout(share, usualRestart+r.pace.startTime, func() {
			hasRebalanced = r.restart(i) || hasRebalanced
		})
		if err != nil {
			return err
		}
	}
	r.hasDeployed = r.feeder.sent.Load() > sent && (hasRebalanced || !r.pace.sharesGroup)
	return nil
}

// restart replaces an instance's process, and reports whether another instance has rebalanced.
func (r *seedRun) restart(i *instance) (hasRebalanced bool) {
	sleep(r.ctx, quietPeriod)                            // the process should have work in progress
	signaledAt, wasActive := time.Now(), i.IsConnected() // a standby has no partitions to hand over
	i.Stop()
	exitedAt := time.Now()
	if exitedAt.Sub(signaledAt) >= gracePeriod {
		r.p.Logf("warning: %s was killed, because it has not exited within %v of SIGTERM", i.name, gracePeriod)
	}
	others := slices.DeleteFunc(slices.Clone(r.service.instances), func(other *instance) bool { return other == i })
	isRebalanced := func() bool {
		return slices.ContainsFunc(others, func(other *instance) bool {
			acknowledged := other.Activity().Acknowledged
			return hasAnySince(acknowledged, signaledAt, "SyncGroup") ||
				hasAnySince(acknowledged, exitedAt.Add(quietPeriod), assigningHeartbeats...)
		})
	}
	// The others must first take the partitions over. Otherwise a sticky assignor would pass them
	// straight to the new process, and revoke none from a live member.
	isMember := func(other *instance) bool {
		return other.HasSent("SyncGroup") || slices.ContainsFunc(assigningHeartbeats, other.HasSent)
	}
	if wasActive && slices.ContainsFunc(others, isMember) {
		r.await(briefWait, isRebalanced)
	}
	before := listMembers(r.session)
	i.Restart()
	r.await(r.stallTimeout(), func() bool { return r.pace.consumers == 0 || r.isConnected() && r.hasRecovered() })
	r.await(briefWait+r.pace.startTime, r.isConnected) // a service that only produces may connect lazily
	if r.pace.sharesGroup {
		r.await(r.stallTimeout(), isRebalanced)
	}
	r.hasRevoked = r.hasRevoked || hasRevocation(before, listMembers(r.session))
	return isRebalanced()
}

// blameDeployment names the deployment in the incidents of a run that had no other fault.
func (r *seedRun) blameDeployment(incidents []clustertest.Incident) {
	if !slices.Equal(r.fixedFaults, []fault{deployment}) || r.failsSend {
		return
	}
	for at := range incidents {
		incidents[at].Summary += " in a rolling restart"
		incidents[at].Faults = r.fixedFaults
	}
}
