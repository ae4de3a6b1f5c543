package api

import (
	"time"

	"barnabas/core/event"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// rejectionLogInterval is the minimum time between two logged rejections of one API.
const rejectionLogInterval = 10 * time.Second

// logRejection logs why a request was rejected. It is for responses that have no field for a
// message, and whose error code does not reveal the remedy.
func (h *Handlers) logRejection(r *wire.Request, err error) {
	key, now := r.Message.APIKey(), h.env.Loop.Now()
	if now < h.nextRejectionLog.At(key) {
		return
	}
	h.nextRejectionLog.Set(key, now.Add(rejectionLogInterval))
	api, _ := protocol.APIByKey(key)
	event.APIRequestRejected.Logf(h.env.Log, "%s from %s rejected: %v", api.Name, r.RemoteAddress(), err)
}
