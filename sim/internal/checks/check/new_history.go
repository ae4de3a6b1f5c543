package check

import (
	"math"
	"slices"
	"strconv"

	"barnabas/core/env"
	"barnabas/core/metadata"
	"barnabas/core/quorum"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/checks/violation"
)

// The numbers of rule S31. The old history may have used half of a gap after a survivor's last record.
const (
	epochGap           = 1_000_000
	producerIDGap      = 1 << 32
	historyClockOrigin = 1_735_689_600 // 2025, in seconds
)

// ReportOldHistoryf reports that something from before a recovery continues after it.
func (e *Env) ReportOldHistoryf(format string, arguments ...any) {
	e.reportInternalf("OldHistoryContinued", format, arguments...)
}

// ClockReadings is a clock that records what a tool has read.
type ClockReadings struct {
	env.Clock
	all []env.Timestamp
}

// Wall implements env.Clock.
func (c *ClockReadings) Wall() env.Timestamp {
	c.all = append(c.all, c.Clock.Wall())
	return c.all[len(c.all)-1]
}

// explains reports whether the epoch is one of the readings, in seconds, plus whole gaps. The upper half
// of the range has no room for those.
func (c *ClockReadings) explains(epoch int32) bool {
	return epoch >= math.MaxInt32/2 || slices.ContainsFunc(c.all, func(wall env.Timestamp) bool {
		seconds := (int64(wall)/1000 - historyClockOrigin) & (math.MaxInt32 / 2)
		return int64(epoch) >= seconds && (int64(epoch)-seconds)%epochGap == 0
	})
}

// CheckNewHistory checks the metadata that recover-quorum has written, before any node starts with it
// (rule S31). clock is that of the command.
func (e *Env) CheckNewHistory(survivors []*quorum.Survivor, rebuilt *quorum.Survivor, clock *ClockReadings) {
	value, _ := rebuilt.Image.BrokerSetting(view.FactsBroker, "recovery.first.producer.id")
	firstProducerID, _ := strconv.ParseInt(value, 10, 64)
	for _, s := range survivors {
		if next := min(firstProducerID, rebuilt.Image.NextProducerID); next-s.Image.NextProducerID < producerIDGap/2 {
			e.ReportOldHistoryf("the new history continues at producer ID %d, but node %d knows of %d (rule S31)",
				next, violation.Node(s.NodeID), s.Image.NextProducerID)
			return
		}
	}
	for id, b := range rebuilt.Image.Brokers.All {
		if len(b.EndPoints) > 0 {
			e.ReportOldHistoryf("the new history has the old address of broker %d (rule S31)", violation.Node(id))
			return
		}
	}
	for _, topic := range rebuilt.Image.Topics.All {
		for _, p := range topic.Partitions.All {
			if problem := findEpochProblem(survivors, p, clock); problem != "" {
				e.ReportOldHistoryf("the new history continues %s-%d in leader epoch %d and partition epoch %d, which %s (rule S31)",
					violation.Topic(p.Topic), violation.Index(p.ID), p.LeaderEpoch, p.PartitionEpoch, problem)
				return
			}
		}
	}
}

// findEpochProblem says why another history may have the epochs of a rebuilt partition, or returns "".
func findEpochProblem(survivors []*quorum.Survivor, p *metadata.Partition, clock *ClockReadings) string {
	for _, s := range survivors {
		old := s.Image.Partition(p.TopicID, p.ID)
		if old != nil && old.LeaderEpoch < math.MaxInt32-epochGap && p.LeaderEpoch-old.LeaderEpoch < epochGap/2 {
			return "leave no gap after the old ones"
		}
	}
	if !clock.explains(p.LeaderEpoch) || !clock.explains(p.PartitionEpoch) {
		return "do not advance with the clock"
	}
	return ""
}
