package main

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// A pendingCall is a request that the broker may hold across steps.
type pendingCall struct {
	session  *session
	name     string
	finished chan struct{}
	resp     kmsg.Response
	err      error
}

// start sends a request on a connection of its own, and does not wait for the response.
func (s *session) start(version int16, req kmsg.Request) *pendingCall {
	req.SetVersion(version)
	p := &pendingCall{
		session: s, name: fmt.Sprintf("%s v%d", kmsg.NameForKey(req.Key()), version), finished: make(chan struct{}),
	}
	conn := s.conn(s.label("pending", p))
	conn.Timeout *= 2
	go func() {
		defer close(p.finished)
		defer conn.Close()
		p.resp, p.err = conn.RoundTrip(req)
	}()
	return p
}

func (p *pendingCall) done() bool {
	select {
	case <-p.finished:
		return true
	default:
		return false
	}
}

func (p *pendingCall) wait() kmsg.Response {
	<-p.finished
	if p.err != nil {
		p.session.failf("%s: %v", p.name, p.err)
	}
	return p.resp
}
