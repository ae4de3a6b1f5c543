package api

import (
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// saslHandshake and saslAuthenticate are how clients say who they are. Connections take these requests themselves, on listeners that ask for
// it and when it is time (core/wire/login.go). What comes here came to another listener, or at another time.
//
// Keys 17, versions 0–1, and 36, versions 0–2 (flexible from 2).
func (h *Handlers) saslHandshake(r *wire.Request, _ *protocol.SaslHandshakeRequest) {
	h.reject(r, protocol.ErrIllegalSaslState)
}
