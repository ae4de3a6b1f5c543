package core

// asking is an answer that waits until all brokers in service know the metadata up to an offset.
type asking struct {
	offset int64
	done   func(error)
}

// AllKnow calls done when all brokers in service know what was appended before, or with why that can't be said here. One that is silent is
// fenced when its session is over, and is in service no more.
func (l local) AllKnow(done func(error)) {
	s := &l.b.sessions
	s.asking = append(s.asking, asking{int64(l.b.quorum.End()) - 1, done})
	s.tellKnown()
}

// tellKnown answers who need not wait any more. It is called when a broker says what it knows, and when the metadata say who is in service.
func (s *sessions) tellKnown() {
	if len(s.asking) == 0 {
		return
	}
	waiting := s.asking
	s.asking = nil
	for _, w := range waiting {
		if s.allKnow(w.offset) {
			w.done(nil)
		} else {
			s.asking = append(s.asking, w)
		}
	}
}

// allKnow goes by committed metadata: another controller could take back that a broker was fenced.
func (s *sessions) allKnow(offset int64) bool {
	image := &s.broker.image
	if int64(image.End) <= offset {
		return false
	}
	for id, b := range image.Brokers.All {
		if id != s.broker.self && !b.Fenced && s.known.At(id) < offset {
			return false
		}
	}
	return true
}

// hurryRules has a heartbeat sent at once when ACLs or quotas have changed: an answer waits until the controller hears that this broker knows
// them.
func (b *Broker) hurryRules() {
	rules, quotas := b.image.Kept.TakeRulesChanged(), b.image.Kept.TakeQuotasChanged()
	if rules || quotas {
		b.beatSoon.Raise()
	}
}
