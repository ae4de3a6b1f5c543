package metadata

import (
	"fmt"
	"math"

	"barnabas/core/internal/history"
)

// An offset and a leader epoch identify a record. A rebuilt metadata log therefore skips the leader
// epochs that the lost one may have used, because an absent broker may hold records of them (rule S31).

// leaderEpochGap exceeds the elections of one partition in any lost part of the metadata log.
const leaderEpochGap = history.EpochGap

// SkipLostEpochs returns the epoch at which a rebuilt log continues, given the highest known one and
// a clock in seconds. The result is the clock plus whole gaps, so that two recoveries from the same
// directories differ. Near the end of the range the gap shrinks, so that the epoch cannot overflow.
func SkipLostEpochs(known, clock int32) int32 {
	behind := int64(known) + leaderEpochGap - int64(clock)
	gaps := max(behind+leaderEpochGap-1, 0) / leaderEpochGap
	return int32(min(int64(clock)+gaps*leaderEpochGap, (int64(known)+math.MaxInt32)/2))
}

// WasRebuiltBetween is history.WasRebuiltBetween, for replicas and for the models outside core.
func WasRebuiltBetween(earlier, later int32) bool { return history.WasRebuiltBetween(earlier, later) }

// FirstLeaderEpoch returns the leader epoch of a partition that is added to the topic. It includes
// the topic's gaps, because a lost log may have added the same partition.
func (t *Topic) FirstLeaderEpoch() int32 {
	first := t.Partitions.At(0)
	if first == nil || first.LeaderEpoch < leaderEpochGap {
		return 0
	}
	return first.LeaderEpoch
}

// NewPartitionEpoch returns the leader epoch of a new topic's partitions. Until a recovery is confirmed,
// the topic may replace a lost one of its name, whose consumers still have their positions (rule S53).
func (i *Image) NewPartitionEpoch() int32 {
	if !history.CleanupHold.IsSet(i) {
		return 0
	}
	return SkipLostEpochs(0, int32(history.Clock.Of(i)))
}

// CheckSuccessor returns an error if a leader epoch is lower in a later image, which proves that the
// images belong to different histories.
func (i *Image) CheckSuccessor(later *Image) error {
	for _, t := range i.Topics.All {
		for id, p := range t.Partitions.All {
			if next := later.Partition(t.ID, id); next != nil && next.LeaderEpoch < p.LeaderEpoch {
				return fmt.Errorf("the leader epoch of %s-%d would fall from %d to %d",
					t.Name, id, p.LeaderEpoch, next.LeaderEpoch)
			}
		}
	}
	return nil
}
