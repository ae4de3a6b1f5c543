package wire

import (
	"errors"

	"barnabas/core/env"
	"barnabas/core/protocol"
)

// MaxUnauthenticatedFrames is how many requests a client may have on their way until it is known: one. The next is read when the one before is
// answered, with the options that hold by then.
const MaxUnauthenticatedFrames = 1

// errUnauthenticated is the end of a client that asks for something before it is known.
var errUnauthenticated = errors.New("a client has to say who it is before it asks for anything else (SASL)")

// InspectUnauthenticated is NewInspect for clients that are not known yet. It decodes what they need to become so, and nothing else.
func InspectUnauthenticated(frame []byte, last env.Facts) env.Facts {
	f := resetFacts(last)
	switch apiKey(frame) {
	case protocol.KeyApiVersions, protocol.KeySaslHandshake, protocol.KeySaslAuthenticate:
		f.decode(frame)
	default:
		f.Header.RequestApiKey, f.Err = -1, errUnauthenticated
	}
	return f
}
