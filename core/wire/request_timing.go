package wire

import "time"

// OnRespond sets a function to call with each completed request before its response is sent, so
// that it can throttle the client. Handlers are timed only while isTimed returns true, because
// reading the clock has a cost.
func (s *Server) OnRespond(isTimed func() bool, f func(*Request)) {
	s.isTimed, s.onRespond = isTimed, f
}

// handleTimed calls the handler, and measures its run time if that is enabled.
func (s *Server) handleTimed(r *Request) {
	if s.elapsed == nil || s.isTimed == nil || !s.isTimed() {
		s.handle(r)
		return
	}
	r.handlerStart = s.elapsed()
	s.handle(r)
	r.handlerTime, r.handlerStart = s.elapsed()-r.handlerStart, 0
}

// HandlerTime returns the handler's run time so far. Work after the request was parked is not
// included.
func (r *Request) HandlerTime() time.Duration {
	if r.handlerStart > 0 {
		return r.connection.server.elapsed() - r.handlerStart
	}
	return r.handlerTime
}
