package client

import "barnabas/core/protocol"

// minFetchVersionWithSession is the first version of fetches that may belong to a session.
const minFetchVersionWithSession = 7

// fetchSession is a fetch session (KIP-227) at the client: real consumers always have one. Requests name the partition only when something
// about it changed, and answers only when there is news of it.
type fetchSession struct {
	address       string
	id            int32
	epoch         int32                   // of the next request; 0 begins a session
	sent          protocol.FetchPartition // what the broker knows of the partition
	highWatermark int64                   // the last high watermark that was told
	origin        sessionOrigin           // at the broker
}

// apply makes the request one of the session, and leaves out what the broker knows.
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

// reset has the next request begin a session, which ends the present one.
func (s *fetchSession) reset() { s.epoch = 0 }

// advance goes on after an answer. It says whether there is nothing new in it.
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
