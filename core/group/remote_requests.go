package group

// trackRemoteRequest has a request wait for what other brokers say. refuse is called if this broker stops coordinating the group meanwhile. Otherwise back
// has to be called when they have answered; it says no if the request was refused.
func (s *Groups) trackRemoteRequest(reject func(error)) (finish func() bool) {
	s.lastRemoteID++
	number := s.lastRemoteID
	s.remoteRequests.Set(number, reject)
	return func() bool {
		_, waits := s.remoteRequests.Get(number)
		s.remoteRequests.Delete(number)
		return waits
	}
}

// failRemoteRequests refuses all that are away.
func (s *Groups) failRemoteRequests(err error) {
	for s.remoteRequests.Len() > 0 {
		number := s.remoteRequests.Keys()[0]
		reject := s.remoteRequests.At(number)
		s.remoteRequests.Delete(number)
		reject(err)
	}
}
