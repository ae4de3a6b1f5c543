package client

import "barnabas/core/protocol"

// minFetchVersionWithSession is the first Fetch version that supports sessions.
const minFetchVersionWithSession = 7

// fetchSession is the client side of an incremental fetch session (KIP-227), which real consumers
// always use. Requests include the partition only if its fetch parameters changed, and responses
// only if there is something new.
type fetchSession struct {
	address       string
	id            int32
	epoch         int32                   // epoch of the next request; 0 opens a session
	sent          protocol.FetchPartition // the fetch parameters that the broker has cached
	highWatermark int64                   // from the last response
	origin        sessionOrigin
}

// apply adds the session ID and epoch to request, and omits the partition if the broker has it
// cached.
func (s *fetchSession) apply(request *protocol.FetchRequest, address string) {
	if s.address != address {
		*s = fetchSession{address: address}
	}
	request.SessionId, request.SessionEpoch = s.id, s.epoch
	row := request.Topics[0].Partitions[0]
	if s.epoch > 0 && row.FetchOffset == s.sent.FetchOffset && row.CurrentLeaderEpoch == s.sent.CurrentLeaderEpoch &&
		row.PartitionMaxBytes == s.sent.PartitionMaxBytes {
		request.Topics = nil
	}
	s.sent = row
}

// reset makes the next request open a new session, which closes the current one.
func (s *fetchSession) reset() { s.epoch = 0 }

// advance updates the session from a response, and reports whether that was an empty incremental
// response.
func (s *fetchSession) advance(response *protocol.FetchResponse) (empty bool) {
	if response.ErrorCode != protocol.ErrNone {
		s.reset()
		return false
	}
	empty = s.epoch > 0 && len(response.Responses) == 0
	if s.id = response.SessionId; s.id == 0 {
		s.epoch = 0
	} else if s.epoch++; s.epoch < 0 {
		s.epoch = 1
	}
	return empty
}
