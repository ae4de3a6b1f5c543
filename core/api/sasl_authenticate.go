package api

import (
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

func (h *Handlers) saslAuthenticate(r *wire.Request, _ *protocol.SaslAuthenticateRequest) {
	h.reject(r, protocol.ErrIllegalSaslState)
}
