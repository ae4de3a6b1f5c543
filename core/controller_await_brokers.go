package core

// brokerWaiter waits until all unfenced brokers have applied the metadata up to offset.
type brokerWaiter struct {
	offset int64
	done   func(error)
}

// AwaitBrokers calls done when all unfenced brokers have applied everything appended so far, or
// with NOT_CONTROLLER if this node resigns first. An unresponsive broker delays it only until its
// session expires and it is fenced.
func (l localController) AwaitBrokers(done func(error)) {
	s := &l.b.sessions
	s.waiters = append(s.waiters, brokerWaiter{int64(l.b.quorum.End()) - 1, done})
	s.notifyWaiters()
}

// notifyWaiters completes the waiters that are satisfied. It is called after each heartbeat and
// each committed metadata batch.
func (s *brokerSessions) notifyWaiters() {
	if len(s.waiters) == 0 {
		return
	}
	waiting := s.waiters
	s.waiters = nil
	for _, w := range waiting {
		if s.allCaughtUp(w.offset) {
			w.done(nil)
		} else {
			s.waiters = append(s.waiters, w)
		}
	}
}

// allCaughtUp reports whether all unfenced brokers have applied offset. It uses committed metadata,
// because an uncommitted fencing could be lost in a controller failover.
func (s *brokerSessions) allCaughtUp(offset int64) bool {
	image := &s.broker.image
	if int64(image.End) <= offset {
		return false
	}
	for id, b := range image.Brokers.All {
		if id != s.broker.self && !b.Fenced && s.metadataOffsets.At(id) < offset {
			return false
		}
	}
	return true
}

// heartbeatOnAccessChange sends a heartbeat immediately after ACLs or quotas have changed, because
// the controller delays its response until this broker has confirmed them.
func (b *Broker) heartbeatOnAccessChange() {
	rules, quotas := b.image.Auxiliary.TakeRulesChanged(), b.image.Auxiliary.TakeQuotasChanged()
	if rules || quotas {
		b.heartbeatNow.Raise()
	}
}
