package wire

import (
	"barnabas/core/env"
	"barnabas/core/metric"
)

// Traffic holds a server's cumulative counters.
type Traffic struct {
	Accepted    int64 // connections
	Idle        int64 // connections closed for being idle
	BadRequests int64 // connections closed because of a bad request
	Unread      int64 // connections closed for not reading while the response backlog was full
	// Unencodable counts connections closed because a response could not be encoded in the request's
	// version, which is a bug.
	Unencodable           int64
	BacklogFull           int64 // times that the response backlog became full
	Authenticated         int64 // successful authentications
	FailedAuthentications int64 // failed authentications
	BytesIn               int64 // bytes of whole frames
	BytesOut              int64
	// Requests holds the latency from a request's start to its response, by API key.
	Requests [apiKeyCount]metric.Histogram
}

// apiKeyCount is greater than every API key that can be decoded. A test checks that.
const apiKeyCount = 128

// Traffic returns the server's live counters.
func (s *Server) Traffic() *Traffic { return &s.traffic }

// Unsent returns the total size of unsent responses.
func (s *Server) Unsent() int64 { return s.backlog.bytes }

const sizeBytes = 4 // the length prefix of a frame

func (t *Traffic) received(f *env.Frame) { t.BytesIn += int64(sizeBytes + len(f.Bytes)) }

func (t *Traffic) sent(parts [][]byte) {
	for _, p := range parts {
		t.BytesOut += int64(len(p))
	}
}

// observeLatency records the latency of a completed request. The loop's clock does not advance
// within a step, and many requests complete in the step they arrived in, so the time spent in the
// step is added.
func (s *Server) observeLatency(r *Request) {
	if key := r.Header.RequestApiKey; r.Facts != nil && r.Facts.Err == nil && key >= 0 && key < apiKeyCount {
		took := s.loop.Now().Sub(r.Arrived)
		if s.elapsed != nil {
			took += s.elapsed()
		}
		s.traffic.Requests[key].Observe(took)
	}
}
