package share

import "time"

// Config are those of a group that matter to its records.
type Config struct {
	LockDuration   time.Duration // share.record.lock.duration.ms
	DeliveryLimit  int16         // share.delivery.count.limit
	MaxRecordLocks int           // share.partition.max.record.locks
	RenewEnabled   bool          // share.renew.acknowledge.enable
	// RetryBackoff is how long a record waits that comes back for the first time. It doubles with each try, up to MaxRetryBackoff. 0: records do not wait.
	RetryBackoff, MaxRetryBackoff time.Duration
	// DeadLetters says that a record is copied elsewhere before it is given up.
	DeadLetters bool
}

// batchLimit returns how many records may be given out with one that was given out so often before. The more often a record has failed, the
// fewer others go with it: one that ends its consumers would take all of them to the limit. The last try is for the record alone.
func (s *Config) batchLimit(deliveryCount int16, maxRecords int) int {
	half := (s.DeliveryLimit + 1) / 2
	switch {
	case deliveryCount == 0 || deliveryCount < half && deliveryCount+1 < s.DeliveryLimit:
		return maxRecords
	case deliveryCount+1 >= s.DeliveryLimit:
		return 1
	}
	return max(1, maxRecords>>(deliveryCount-half+1))
}

// retryBackoff returns how long a record waits that was given out so often.
func (s *Config) retryBackoff(deliveryCount int16) time.Duration {
	d := s.RetryBackoff
	for ; deliveryCount > 1 && d < s.MaxRetryBackoff; deliveryCount-- {
		d *= 2
	}
	return min(d, max(s.RetryBackoff, s.MaxRetryBackoff))
}
