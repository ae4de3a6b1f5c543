package core

// brokerWaiter is an answer that waits until all brokers in service know the metadata up to an offset.
type brokerWaiter struct {
	offset int64
	done   func(error)
}

// AwaitBrokers calls done when all brokers in service know what was appended before, or with why that can't be said here. One that is silent is
// fenced when its session is over, and is in service no more.
func (l localController) AwaitBrokers(done func(error)) {
	s := &l.b.sessions
	s.waiters = append(s.waiters, brokerWaiter{int64(l.b.quorum.End()) - 1, done})
	s.notifyWaiters()
}

// notifyWaiters answers who need not wait any more. It is called when a broker says what it knows, and when the metadata say who is in service.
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

// allCaughtUp goes by committed metadata: another controller could take back that a broker was fenced.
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

// heartbeatOnAccessChange has a heartbeat sent at once when ACLs or quotas have changed: an answer waits until the controller hears that this broker knows
// them.
func (b *Broker) heartbeatOnAccessChange() {
	rules, quotas := b.image.Kept.TakeRulesChanged(), b.image.Kept.TakeQuotasChanged()
	if rules || quotas {
		b.heartbeatNow.Raise()
	}
}
