package share

import "time"

// Settings are those of a group that matter to its records.
type Settings struct {
	Lock     time.Duration // share.record.lock.duration.ms
	TriesMax int16         // share.delivery.count.limit
	LocksMax int           // share.partition.max.record.locks
	Renews   bool          // share.renew.acknowledge.enable
	// Retry is how long a record waits that comes back for the first time. It doubles with each try, up to RetryMax. 0: records do not wait.
	Retry, RetryMax time.Duration
	// Copies says that a record is copied elsewhere before it is given up.
	Copies bool
}

// batchLimit returns how many records may be given out with one that was given out so often before. The more often a record has failed, the
// fewer others go with it: one that ends its consumers would take all of them to the limit. The last try is for the record alone.
func (s *Settings) batchLimit(deliveryCount int16, maxRecords int) int {
	half := (s.TriesMax + 1) / 2
	switch {
	case deliveryCount == 0 || deliveryCount < half && deliveryCount+1 < s.TriesMax:
		return maxRecords
	case deliveryCount+1 >= s.TriesMax:
		return 1
	}
	return max(1, maxRecords>>(deliveryCount-half+1))
}

// retryBackoff returns how long a record waits that was given out so often.
func (s *Settings) retryBackoff(deliveryCount int16) time.Duration {
	d := s.Retry
	for ; deliveryCount > 1 && d < s.RetryMax; deliveryCount-- {
		d *= 2
	}
	return min(d, max(s.Retry, s.RetryMax))
}
