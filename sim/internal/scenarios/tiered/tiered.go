// Package tiered contains the scenarios about tiered storage.
//
// [All] lists the scenarios. They share a model of a partition's records (model.go) and of the
// objects in the store (objects.go), and a harness that writes (harness.go, producers.go) and reads
// (fetch.go, offsets.go). operator.go has the steps of procedures. Each of the remaining files has
// one scenario.
package tiered

import (
	"strconv"
	"time"

	"barnabas/core/simhook"
	"barnabas/sim/plan"
	"barnabas/sim/scenario"
)

// All returns the scenarios of this package.
func All() []scenario.Scenario {
	return []scenario.Scenario{
		{
			Name: "tiered-reads", Setup: readsSetup, Play: playReads,
			Doc: "fetches, offset lookups and share groups return the same from both tiers",
		},
		{
			Name: "tiered-topics", Setup: topicsSetup, Play: playTopics,
			Doc: "topics that are recreated, were compacted or are idle are tiered like any other",
		},
		{
			Name: "tiered-configs", Setup: oneOrThreeSetup, Play: playConfigs,
			Doc: "conflicting configs are rejected, and tiering is paused, disabled and enabled again",
		},
		{
			Name: "tiered-retention", Setup: retentionSetup, Play: playRetention,
			Doc: "remote records expire neither early nor late, and their objects are deleted",
		},
		{
			Name: "tiered-deletion", Setup: separateControllerSetup, Play: playDeletion,
			Doc: "the objects of deleted topics are deleted, and those of new or reassigned ones stay",
		},
		{
			Name: "tiered-delete-delay", Setup: deleteDelaySetup, Play: playDeleteDelay,
			Doc: "objects outlive their records and their topic by remote.log.delete.delay.ms",
		},
		{
			Name: "tiered-bootstrap", Setup: separateControllerSetup, Play: playBootstrap,
			Doc: "a new replica starts from the object store, and knows all producers and epochs as leader",
		},
		{
			Name: "tiered-histories", Setup: uncleanSetup, Play: playHistories,
			Doc: "unclean elections and deposed leaders fill the store with objects of diverged logs",
		},
		{
			Name: "tiered-truncation", Setup: truncationSetup, Play: playTruncation,
			Doc: "an unclean election truncates a log within an object, or during its upload",
		},
		{
			Name: "tiered-backups", Setup: backupsSetup, Play: playBackups,
			Doc: "a broker that is restored from a backup does not trust the objects of its lost future",
		},
		{
			Name: "tiered-restore", Setup: backupsSetup, Play: playRestore,
			Doc: "an empty cluster with a lost one's ID leaves the store alone, and a restored one continues it",
		},
		{
			Name: "tiered-wrong-url", Setup: separateControllerSetup, Play: playWrongURL,
			Doc: "a broker with another store than its peers uploads and evicts nothing",
		},
		{
			Name: "tiered-moved-store", Setup: movedStoreSetup, Play: playMovedStore,
			Doc: "a move of the store loses nothing if the copy is interrupted, or a broker keeps the old URL",
		},
		{
			Name: "tiered-lost-store", Setup: oneOrThreeSetup, Play: playLostStore,
			Doc: "after the store is lost, the brokers' advice resumes tiering and keeps the local records",
		},
		{
			Name: "tiered-test-copy", Setup: testCopySetup, Play: playTestCopy,
			Doc: "a cluster gets its store back from a test copy, even if it is started between the steps",
		},
		{
			Name: "tiered-copied-files", Setup: backupsSetup, Play: playCopiedFiles,
			Doc: "a copy of a stopped broker's files changes no object until it takes the store over",
		},
		{
			Name: "tiered-disabling", Setup: separateControllerSetup, Play: playDisabling,
			Doc: "turning tiering off deletes all objects once no replica needs them, and no local record",
		},
		{
			Name: "tiered-repairs", Setup: separateControllerSetup, Play: playRepairs,
			Doc: "a lost or corrupt object is uploaded again by a replica that still has its records",
		},
		{
			Name: "tiered-outages", Setup: oneOrThreeSetup, Play: playOutages,
			Doc: "a store that is down, slow or unreliable affects only remote reads and eviction",
		},
		{
			Name: "tiered-losses", Setup: singleBrokerSetup, Play: playLosses,
			Doc: "a missing or corrupt object causes errors for its own offsets, and nothing else",
		},
		{
			Name: "tiered-costs", Setup: costsSetup, Play: playCosts,
			Doc: "elections, readers and new replicas use the object store sparingly, and within quotas",
		},
		{
			Name: "tiered-slow-readers", Setup: slowReadersSetup, Play: playSlowReaders,
			Doc: "slow consumers fill the cache of remote records, and do not delay a prompt one",
		},
		{
			Name: "tiered-lost-replicas", Setup: uncleanSetup, Play: playLostReplicas,
			Doc: "after the last complete replica is lost, the leader waits for the store and continues at its end",
		},
	}
}

const (
	taskInterval = 100 * time.Millisecond // remote.log.manager.task.interval.ms
	deleteDelay  = 300 * time.Millisecond // remote.log.delete.delay.ms

	// settleTime is long enough for a new leader to list its objects, and for deletions to be due.
	settleTime = 8*taskInterval + deleteDelay
	// recoveryTime exceeds a broker's longest backoff after failures of the object store.
	recoveryTime = time.Minute
)

func itoa[N int | int64](n N) string { return strconv.FormatInt(int64(n), 10) }

// withStore enables tiered storage and follower fetching. The seed chooses the limits that are not
// set yet.
func withStore(d *scenario.Draws, s scenario.Setup) scenario.Setup {
	choose := func(limit simhook.Knob, values ...int) {
		for _, set := range s.Limits {
			if set.Name == limit.String() {
				return
			}
		}
		s = withLimit(s, limit, scenario.Pick(d, values...))
	}
	choose(simhook.KnobObjectBytes, simhook.KnobObjectBytes.Min(), 5000, simhook.KnobObjectBytes.Default())
	choose(simhook.KnobChunkBytes, simhook.KnobChunkBytes.Min(), 700, simhook.KnobChunkBytes.Default())
	choose(simhook.KnobListPage, simhook.KnobListPage.Min(), 7, simhook.KnobListPage.Default())
	return s.With("remote.log.storage.system.enable", "true", "remote.log.storage.url", "file:///store",
		"remote.log.manager.task.interval.ms", itoa(taskInterval.Milliseconds()),
		"remote.log.delete.delay.ms", itoa(deleteDelay.Milliseconds()),
		"replica.selector.class", "org.apache.kafka.common.replica.RackAwareReplicaSelector")
}

func withLimit(s scenario.Setup, limit simhook.Knob, value int) scenario.Setup {
	s.Limits = append(s.Limits, plan.Limit{Name: limit.String(), Value: value})
	return s
}

func singleBrokerSetup(d *scenario.Draws) scenario.Setup {
	return withStore(d, scenario.Setup{Brokers: 1})
}

// usuallyOneBroker prefers the cluster that is cheaper to simulate.
func usuallyOneBroker(d *scenario.Draws) scenario.Setup {
	return scenario.Setup{Brokers: scenario.Pick(d, 1, 1, 3)}
}

func oneOrThreeSetup(d *scenario.Draws) scenario.Setup { return withStore(d, usuallyOneBroker(d)) }

// separateController is a cluster in which any of the three brokers may be down or lose its disk.
func separateController() scenario.Setup {
	return scenario.Setup{Brokers: 4, Voters: 1, Apart: true}.
		With("broker.session.timeout.ms", "1000", "broker.heartbeat.interval.ms", "300")
}

func separateControllerSetup(d *scenario.Draws) scenario.Setup {
	return withStore(d, separateController())
}
