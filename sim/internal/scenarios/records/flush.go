package records

// Under durability=replicated, flush.messages and flush.ms bound what a power loss can take.

import (
	"time"

	"barnabas/sim/scenario"
)

// maxSyncTime bounds a sync of the journal. It is far below the second between periodic syncs.
const maxSyncTime = 150 * time.Millisecond

func flushSetup(*scenario.Draws) scenario.Setup {
	return scenario.Setup{Brokers: 1, NoBuggify: true}.WithPageCache()
}

// playFlush cuts the power as soon as a topic's config must have synced all of its records.
func playFlush(r *scenario.Run) {
	for i, config := range scenario.Shuffled(r, []string{"flush.messages", "flush.ms"}) {
		topic, value := "flushed"+itoa(i), r.Between(1, 4)
		records, wait := value*r.Between(1, 3), time.Duration(0)
		if config == "flush.ms" {
			value = r.Below(200)
			wait = time.Duration(value)*time.Millisecond + maxSyncTime
		}
		r.MakeTopic(topic, 1, config, itoa(value))
		r.Step("write %d records with %s=%d", records, config, value)
		for range records {
			r.Write(topic, 0, r.Values("synced"))
		}
		r.Sleep(wait)
		r.LosePower()
		scenario.Same(r, "records that "+config+" has saved", len(r.Read(topic, 0, 0, false)), records)
	}
}
