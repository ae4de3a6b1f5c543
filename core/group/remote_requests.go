package group

// away has a request wait for what other brokers say. refuse is called if this broker stops coordinating the group meanwhile. Otherwise back
// has to be called when they have answered; it says no if the request was refused.
func (s *Groups) away(refuse func(error)) (back func() bool) {
	s.requests++
	number := s.requests
	s.absent.Set(number, refuse)
	return func() bool {
		_, waits := s.absent.Get(number)
		s.absent.Delete(number)
		return waits
	}
}

// refuseAway refuses all that are away.
func (s *Groups) refuseAway(err error) {
	for s.absent.Len() > 0 {
		number := s.absent.Keys()[0]
		refuse := s.absent.At(number)
		s.absent.Delete(number)
		refuse(err)
	}
}
