package wire

import "time"

// OnRespond has f called with each request when it is answered, before its answer leaves: f may have the client wait. Only while isTimed
// says so does it learn how long the handler has worked: to look at the clock takes time as well.
func (s *Server) OnRespond(isTimed func() bool, f func(*Request)) {
	s.isTimed, s.onRespond = isTimed, f
}

// handleTimed hands a request to its handler, and notes how long that takes.
func (s *Server) handleTimed(r *Request) {
	if s.elapsed == nil || s.isTimed == nil || !s.isTimed() {
		s.handle(r)
		return
	}
	r.handlerStart = s.elapsed()
	s.handle(r)
	r.handlerTime, r.handlerStart = s.elapsed()-r.handlerStart, 0
}

// HandlerTime returns how long the handler has worked on the request until now. What it did after it had to wait for something is not counted.
func (r *Request) HandlerTime() time.Duration {
	if r.handlerStart > 0 {
		return r.connection.server.elapsed() - r.handlerStart
	}
	return r.handlerTime
}
