package wire

import (
	"errors"

	"barnabas/core/env"
	"barnabas/core/protocol"
)

// MaxUnauthenticatedFrames is how many requests are read ahead before authentication. With only
// one, the next frame is read after the previous response, under the connection options that apply
// by then.
const MaxUnauthenticatedFrames = 1

// errUnauthenticated is the reason for closing a connection that sends other requests before
// authenticating.
var errUnauthenticated = errors.New("the client must authenticate with SASL before sending other requests")

// InspectUnauthenticated replaces NewInspect before authentication. It decodes only ApiVersions and
// the SASL requests.
func InspectUnauthenticated(frame []byte, last env.Facts) env.Facts {
	f := resetFacts(last)
	switch apiKey(frame) {
	case protocol.KeyApiVersions, protocol.KeySaslHandshake, protocol.KeySaslAuthenticate:
		f.decode(frame, nil)
	default:
		f.Header.RequestApiKey, f.Err = -1, errUnauthenticated
	}
	return f
}
