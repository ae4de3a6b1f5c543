package costs

import (
	"maps"
	"slices"
	"strings"
	"time"

	"barnabas/sim/scenario"
)

// shortExpirationSetup draws a cluster that forgets within a second whatever Kafka keeps for a while.
func shortExpirationSetup(d *scenario.Draws) scenario.Setup {
	return scenario.Setup{Brokers: scenario.Pick(d, 1, 1, 3)}.With(
		"log.segment.delete.delay.ms", "0", "producer.id.expiration.ms", "1000", "producer.id.expiration.check.interval.ms", "300",
		"offsets.retention.check.interval.ms", "300", "max.incremental.fetch.session.cache.slots", "1000",
		"metadata.log.max.record.bytes.between.snapshots", "3000")
}

// The work is done in rounds. Pools and caches may fill in the first ones. A leak is what grows in every one of the others.
const (
	leakWarmUpRounds = 2
	leakRounds       = 14
)

// playLeaks has clients do some of everything, undo it, and leave. It ends as soon as nothing is left that has grown in each round.
func playLeaks(r *scenario.Run) {
	r.MakeTopic(sharedTopic, 1)
	var resources map[string]int
	var growing []string
	for number := range leakRounds {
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
	r.Excessive("the brokers have had more of %s after each of %d rounds of the same work, and now %d", growing[0], leakRounds-leakWarmUpRounds-1, resources[growing[0]])
}

// countResources counts what all nodes hold.
func countResources(r *scenario.Run) map[string]int {
	resources := make(map[string]int)
	for _, id := range r.Nodes() {
		countElements(r.Process(id), resources)
		held := r.Disk(id).HeldResources()
		_, _, connections := r.Traffic(id)
		resources["connections"] += connections
		resources["open files"] += held.Files
		resources["memory for the disk"] += held.Memory
		for _, path := range r.Disk(id).Files() {
			if !strings.Contains(path, "__") && !strings.Contains(path, "journal") {
				resources["files"]++
			}
		}
	}
	resources["open files"] -= resources["journal.segmentFiles.segments"]
	resources["memory for the disk"] -= resources["journal.chunk.memory"]
	return resources
}

// mayGrow says whether something grows with the records of the internal topics, until the journal's memory is full or the topics are compacted.
func mayGrow(what string) bool {
	return slices.Contains([]string{
		"journal.segmentFiles.segments", "journal.arena.chunks", "journal.arena.segments", "journal.chunk.memory", "segment.Index.offsets", "segment.Index.times", "storage.Log.tail",
		"storage.writebackScheduler.ageQueue", "storage.checkpointerState.buffer",
	}, what)
}
