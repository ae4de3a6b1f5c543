package core

import (
	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/internal/errorcodes"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// RequestError is an error code in the responses of one API.
type RequestError struct {
	APIKey int16
	Error  protocol.Error
}

// countErrors counts the error codes in the response to a completed request. It returns the last one that
// is not routine, or ErrNone.
func (b *Broker) countErrors(r *wire.Request) (rejection protocol.Error) {
	errorcodes.Visit(r.InterceptedResponse(), func(code protocol.Error) {
		key := RequestError{r.Header.RequestApiKey, code}
		b.requestErrors[key]++
		if !key.isRoutine() {
			b.recordRejection(key)
			rejection = code
		}
	})
	return rejection
}

// errorRecorder notes when each event of level Error last occurred, whatever the log levels are.
type errorRecorder struct {
	filter event.Filter
	clock  env.Clock
	last   map[string]env.Timestamp
}

func (l *errorRecorder) Enabled(e *event.Event) bool {
	return e.Level == event.Error || l.filter.Enabled(e)
}

func (l *errorRecorder) Log(entry event.Entry) {
	if entry.Event.Level == event.Error {
		l.last[entry.Event.Name] = l.clock.Wall()
	}
	entry.Forward(&l.filter)
}
