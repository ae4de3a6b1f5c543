package share

import "time"

// Config holds the group configs that affect record delivery.
type Config struct {
	LockDuration   time.Duration // share.record.lock.duration.ms
	DeliveryLimit  int16         // share.delivery.count.limit
	MaxRecordLocks int           // share.partition.max.record.locks
	RenewEnabled   bool          // share.renew.acknowledge.enable
	// RetryBackoff is the delay before a record's first redelivery. It doubles with each delivery,
	// up to MaxRetryBackoff. Zero disables the backoff.
	RetryBackoff, MaxRetryBackoff time.Duration
	// DeadLetters enables copying records to a dead-letter topic before they are archived.
	DeadLetters bool
}

// batchLimit returns how many records may be delivered together with one that has this delivery
// count. The limit shrinks with each failure, because a poison record that crashes its consumers
// would otherwise drive the others to the delivery limit too. On its last attempt a record is
// delivered alone.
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

// retryBackoff returns the redelivery delay for a record with this delivery count.
func (s *Config) retryBackoff(deliveryCount int16) time.Duration {
	d := s.RetryBackoff
	for ; deliveryCount > 1 && d < s.MaxRetryBackoff; deliveryCount-- {
		d *= 2
	}
	return min(d, max(s.RetryBackoff, s.MaxRetryBackoff))
}
