package wire

import (
	"time"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/security"
	"barnabas/core/task"
)

// This file keeps former exported names compiling.

// Deprecated: Use OnMemoryPressure.
func (c *Connection) OnHurry() { c.OnMemoryPressure() }

// Deprecated: Use OnDisconnect.
func (c *Connection) WhenOver(f func()) { c.OnDisconnect(f) }

// Deprecated: Use SASLExchange.
type Conversation = SASLExchange

// Deprecated: Use ErrServerNotVerified.
var ErrFalseServer = ErrServerNotVerified

// Deprecated: Use ErrAuthenticationFailed.
var ErrNotTakenIn = ErrAuthenticationFailed

// Deprecated: Use ErrPeerTimeout.
var ErrPeerSilent = ErrPeerTimeout

// Deprecated: Use SASLConfig.
type Gate = SASLConfig

// Deprecated: Use InspectUnauthenticated.
func InspectStranger(frame []byte, last env.Facts) env.Facts {
	return InspectUnauthenticated(frame, last)
}

// Deprecated: Use WithSASL.
func LogIn(e env.Env, as *security.Login) env.Env { return WithSASL(e, as) }

// Deprecated: Use Send.
func (p *Peer) Ask(m protocol.Message, version int16, timeout time.Duration) *task.Pending[*Reply] {
	return p.Send(m, version, timeout)
}

// Deprecated: Use SetCorrelationID.
func (p *Peer) NumberFrom(correlation int32) { p.SetCorrelationID(correlation) }

// Deprecated: Use OnLost.
func (p *Peer) WhenLost(f func()) { p.OnLost(f) }

// Deprecated: Use Respond.
func (r *Request) Answer(m protocol.Message, release func()) { r.Respond(m, release) }

// Deprecated: Use EncodeOffLoop.
func (r *Request) AnswerIsLong() { r.EncodeOffLoop() }

// Deprecated: Use SkipResponse.
func (r *Request) AnswerNothing() { r.SkipResponse() }

// Deprecated: Use Responded.
func (r *Request) Answered() bool { return r.Responded() }

// Deprecated: Use AwaitBacklog.
func (r *Request) Crowded(again func()) bool { return r.AwaitBacklog(again) }

// Deprecated: Use InterceptedResponse.
func (r *Request) Given() protocol.Message { return r.InterceptedResponse() }

// Deprecated: Use PauseConnection.
func (r *Request) Hold() { r.PauseConnection() }

// Deprecated: Use ReleaseResponse.
func (r *Request) Leave() { r.ReleaseResponse() }

// Deprecated: Use ResumeConnection.
func (r *Request) Proceed() { r.ResumeConnection() }

// Deprecated: Use ResumeConnectionAfter.
func (r *Request) ProceedWith(f func()) { r.ResumeConnectionAfter(f) }

// Deprecated: Use CloseConnection.
func (r *Request) Refuse(reason error) { r.CloseConnection(reason) }

// Deprecated: Use HandlerTime.
func (r *Request) Spent() time.Duration { return r.HandlerTime() }

// Deprecated: Use InterceptResponse.
func (r *Request) WhenAnswered(f func()) { r.InterceptResponse(f) }

// Deprecated: Use OnEncoded.
func (r *Request) WhenEncoded(f func()) { r.OnEncoded(f) }

// Deprecated: Use OnPressure.
func (r *Request) WhenPressed(f func()) { r.OnPressure(f) }

// Deprecated: Use CloseRevoked.
func (s *Server) EndRevoked() { s.CloseRevoked() }

// Deprecated: Use SetPrincipalMapping.
func (s *Server) NameClients(listener int, by *security.PrincipalMapper) {
	s.SetPrincipalMapping(listener, by)
}

// Deprecated: Use SetSASL.
func (s *Server) SetGate(listener int, g *SASLConfig) { s.SetSASL(listener, g) }

// Deprecated: Use OnRespond.
func (s *Server) WhenAnswering(isTimed func() bool, f func(*Request)) { s.OnRespond(isTimed, f) }

// Deprecated: Use MaxUnauthenticatedFrames.
const StrangersHeldMax = MaxUnauthenticatedFrames
