// Package coverage declares the coverage probes and buggify points of core by name. One line here makes
// a name known to plans and to the simulator's generator. The numbered ones in package env cannot
// grow, because programs size arrays by their count.
package coverage

import "barnabas/core/internal/catalog"

// Probe marks a state that a simulation campaign should reach.
type Probe string

func probe(name Probe) Probe { return catalog.Add(name) }

// The named probes.
var (
	TailCacheRead    = probe("tail-cache-read")    // the arena served a batch that its partition log has too
	HotGroup         = probe("hot-group")          // a group of a hot log is about to be written
	SteadyAppend     = probe("steady-append")      // small batches of a steady log are about to be written
	IOQueued         = probe("io-queued")          // background I/O waits for its share of the device
	CatchUpWrite     = probe("catch-up-write")     // a replica that is far behind writes in the background
	CatchUpSuspended = probe("catch-up-suspended") // such a replica leaves the fetch session meanwhile
	IOSplit          = probe("io-split")           // background I/O is performed in pieces
	MetadataCached   = probe("metadata-cached")    // a topic was described from the metadata cache

	AbandonedConnectionClosed = probe("abandoned-connection-closed") // its sender reported that on another one
	AbandonedRequestFenced    = probe("abandoned-request-fenced")    // it arrived after that report, or after its timeout

	LogCopiedAgain  = probe("log-copied-again") // a follower that missed a purge has emptied its log
	BatchesCompared = probe("batches-compared") // a follower reads batches to compare its log with the leader's
	CopyServed      = probe("copy-served")      // a leader confirms the clean end of an unfinished copy

	RebalanceTimerSet = probe("rebalance-timer-set") // the time to join, sync or revoke starts with the next commit

	QuorumLeaderElected = probe("quorum-leader-elected") // no other voter has a record of its epoch yet
	MetadataAppended    = probe("metadata-appended")     // no other voter has the controller's batch yet
)

// Hit reports a named probe, if the env.Probe has a method for that.
func Hit(to any, name Probe) {
	if p, ok := to.(interface{ HitNamed(string) }); ok {
		p.HitNamed(string(name))
	}
}
