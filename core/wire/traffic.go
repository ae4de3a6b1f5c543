package wire

import (
	"barnabas/core/env"
	"barnabas/core/metric"
)

// Traffic counts what a server did since its start.
type Traffic struct {
	Accepted int64 // connections
	Idle     int64 // of these closed because they asked for nothing
	Refused  int64 // of these closed because of what they sent
	Unread   int64 // of these closed because they read nothing while the answers of all had no room
	// Unwritten counts connections that were closed because an answer did not fit the version it was asked in: a fault of this program.
	Unwritten int64
	Crowded   int64 // how often these came to have none
	LoggedIn  int64 // clients that proved who they are
	Strangers int64 // … and that could not
	BytesIn   int64 // of whole frames
	BytesOut  int64
	// Requests has, by API key, how long those that were answered took: from their arrival until the answer was given.
	Requests [apiKeyCount]metric.Histogram
}

// apiKeyCount is above every API key that can be decoded; a test sees to it.
const apiKeyCount = 128

// Traffic returns the server's counts, which go on.
func (s *Server) Traffic() *Traffic { return &s.traffic }

// Unsent is how many bytes of answers have not left.
func (s *Server) Unsent() int64 { return s.backlog.bytes }

const sizeBytes = 4 // before every frame

func (t *Traffic) received(f *env.Frame) { t.BytesIn += int64(sizeBytes + len(f.Bytes)) }

func (t *Traffic) sent(parts [][]byte) {
	for _, p := range parts {
		t.BytesOut += int64(len(p))
	}
}

// observeLatency counts a request that has its answer. The loop's time stands still within a step, and many requests are answered in the step
// they came in, so what passed of the step is added.
func (s *Server) observeLatency(r *Request) {
	if key := r.Header.RequestApiKey; r.Facts != nil && r.Facts.Err == nil && key >= 0 && key < apiKeyCount {
		took := s.loop.Now().Sub(r.Arrived)
		if s.elapsed != nil {
			took += s.elapsed()
		}
		s.traffic.Requests[key].Observe(took)
	}
}
