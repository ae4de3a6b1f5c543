package txn

// Estimates in bytes, without strings (rule A11).
const (
	idMemory    = 262
	openMemory  = 500 // the timer and the map of a transaction that has partitions
	topicMemory = 80
)

func (t *transaction) memoryBytes() int {
	n := idMemory + len(t.id)
	if topics := t.topics.Len(); topics > 0 {
		n += openMemory + topics*topicMemory + t.partitionsBytes()
	}
	return n
}

// measure updates the memory estimate after a transaction has changed.
func (s *Transactions) measure(t *transaction) {
	n := t.memoryBytes()
	s.memoryBytes += int64(n - t.measuredBytes)
	t.measuredBytes = n
}

// uncount subtracts an ID from the memory estimate, before it is deleted or replaced.
func (s *Transactions) uncount(id string) {
	if t := s.byID.At(id); t != nil {
		s.memoryBytes -= int64(t.measuredBytes)
	}
}
