package group

// trackRemoteRequest registers a request that waits for other brokers. If this broker resigns as
// coordinator meanwhile, reject is called. The caller must call finish when the brokers have
// responded; it returns false if the request was already rejected.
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

// failRemoteRequests rejects all requests that are waiting for other brokers.
func (s *Groups) failRemoteRequests(err error) {
	for s.remoteRequests.Len() > 0 {
		number := s.remoteRequests.Keys()[0]
		reject := s.remoteRequests.At(number)
		s.remoteRequests.Delete(number)
		reject(err)
	}
}
