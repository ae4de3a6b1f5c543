package tiered

import (
	"time"

	"barnabas/sim/scenario"
)

// longDeleteDelay is far longer than a deletion takes without a delay.
const longDeleteDelay = 8 * time.Second

func deleteDelaySetup(d *scenario.Draws) scenario.Setup {
	return oneOrThreeSetup(d).With("remote.log.delete.delay.ms", itoa(longDeleteDelay.Milliseconds()))
}

// playDeleteDelay gives up remote records in each possible way. Their objects must stay for
// remote.log.delete.delay.ms, even if the leader changes, so that an operator can undo a mistake.
func playDeleteDelay(r *scenario.Run) {
	h := newHarness(r)
	var partitions []*partition
	for _, name := range []string{"trimmed", "expired", "disabled", "deleted"} {
		p := h.createTopic(name, deleteOnDisableConfig, "true")
		h.writeSegments(p, 2)
		h.awaitEvicted(p)
		partitions = append(partitions, p)
	}
	var oldest []object
	for _, p := range partitions {
		oldest = append(oldest, h.objects(p)[0])
	}
	due := h.Now().Add(longDeleteDelay)
	h.Go(func(r *scenario.Run) {
		r.Task().Sleep(due)
		for i, p := range partitions {
			if all := h.objects(p); len(all) == 0 || all[0].name != oldest[i].name {
				r.Wrong("an object of %v was deleted within remote.log.delete.delay.ms: %s", p, oldest[i].name)
			}
		}
	})
	h.deleteRecords(partitions[0], partitions[0].end)
	h.setConfig(partitions[1], "retention.bytes", "0")
	h.setConfig(partitions[2], tieredConfig, "false")
	h.DeleteTopic(partitions[3].topic)
	h.Sleep(settleTime)
	h.runOneOf(func() {}, func() { h.changeLeader(partitions[h.Below(3)]) })
	h.Task().Sleep(due.Add(taskInterval))
	for i, p := range partitions {
		h.awaitDeleted(p, oldest[i].end)
	}
}
