package costs

import (
	"maps"
	"slices"
	"strings"
	"time"

	"barnabas/sim/scenario"
)

// shortExpirationSetup chooses a cluster in which all temporarily retained state expires within a
// second.
func shortExpirationSetup(d *scenario.Draws) scenario.Setup {
	return scenario.Setup{Brokers: scenario.Pick(d, 1, 1, 3)}.With(
		"log.segment.delete.delay.ms", "0", "producer.id.expiration.ms", "1000", "producer.id.expiration.check.interval.ms", "300",
		"offsets.retention.check.interval.ms", "300", "max.incremental.fetch.session.cache.slots", "1000",
		"metadata.log.max.record.bytes.between.snapshots", "3000")
}

// The work runs in rounds. Pools and caches may fill during the warm-up rounds. Anything that grows
// in every later round is a leak.
const (
	leakWarmUpRounds = 2
	leakRounds       = 14
)

// rateLimitWindow is how long a broker remembers the lines of its audit log. No config shortens it, so
// it passes before the last round.
const rateLimitWindow = time.Minute

// playLeaks repeatedly uses each client feature, undoes it and disconnects. It ends as soon as no
// resource has grown in every round.
func playLeaks(r *scenario.Run) {
	r.MakeTopic(sharedTopic, 1)
	var resources map[string]int
	var growing []string
	for number := range leakRounds {
		if number == leakRounds-1 {
			r.Sleep(rateLimitWindow)
		}
		r.Step("round %d", number)
		playRound(r, number)
		r.Sleep(2 * time.Second)
		if number < leakWarmUpRounds {
			continue
		}
		before := resources
		if resources = countResources(r); before == nil {
			growing = slices.DeleteFunc(slices.Sorted(maps.Keys(resources)), mayGrow)
			continue
		}
		if growing = slices.DeleteFunc(growing, func(what string) bool { return resources[what] <= before[what] }); len(growing) == 0 {
			return
		}
	}
	r.Excessive("leak: %s grew in each of %d identical rounds, to %d", growing[0], leakRounds-leakWarmUpRounds-1, resources[growing[0]])
}

// countResources counts the memory elements, files and connections of all nodes.
func countResources(r *scenario.Run) map[string]int {
	resources := make(map[string]int)
	for _, id := range r.Nodes() {
		countElements(r.Process(id), resources)
		held := r.Disk(id).HeldResources()
		_, _, connections := r.Traffic(id)
		resources["connections"] += connections
		resources["open files"] += held.Files
		resources["disk buffer memory"] += held.Memory
		for _, path := range r.Disk(id).Files() {
			if !strings.Contains(path, "__") && !strings.Contains(path, "journal") {
				resources["files"]++
			}
		}
	}
	resources["open files"] -= resources["journal.segmentFiles.segments"]
	resources["disk buffer memory"] -= resources["journal.chunk.memory"]
	return resources
}

// mayGrow reports whether a resource legitimately grows with the internal topics, until the
// journal's arena is full or the topics are compacted. The names are fields of core, and must
// follow renames.
func mayGrow(what string) bool {
	return slices.Contains([]string{
		"journal.segmentFiles.segments", "journal.arena.chunks", "journal.arena.segments", "journal.chunk.memory", "segment.Index.offsets", "segment.Index.times", "storage.Log.tail",
		"storage.writebackScheduler.ageQueue", "storage.checkpointerState.buffer",
		"storage.changeTracker.logs", "storage.changeTracker.dropped", // numbers of deleted logs, until the next checkpoint
		// Clients that have left stay listed for clienttable.Retention, up to a fixed bound.
		"clienttable.Table.closed", "clienttable.Table.byIdentity", "clienttable.Entry.uses", "clienttable.Entry.usesByKey",
	}, what)
}
