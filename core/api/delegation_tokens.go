package api

import (
	"barnabas/core/event"
	"barnabas/core/protocol"
	"barnabas/core/security"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// This file holds what the four requests for delegation tokens (KIP-48, KIP-373) have in common.

// authorizeTokenRequest rejects unauthenticated clients, and those that authenticated with a token,
// which could otherwise extend their own access forever.
func authorizeTokenRequest(_ *Guard, r *wire.Request, _ protocol.Message) error {
	if client := r.Client(); client.HasToken || client.Principal == security.Anonymous {
		return protocol.ErrDelegationTokenRequestNotAllowed
	}
	return nil
}

// serveTokenChange authorizes a request that changes a token, and forwards it.
func (h *Handlers) serveTokenChange(t *task.Task, r *wire.Request) {
	if err := h.specs.Of(r.Message).authorize(h.Guard, r, r.Message); err != nil {
		h.reject(r, err)
		return
	}
	h.serveForwarded(t, r)
}

// commitTokenChange commits the records of a decision, and calls done once all unfenced brokers
// have applied them. A rejection waits for a commit too, because it may rest on uncommitted
// records. done gets the error of the commit, or else the rejection.
func commitTokenChange(s ActiveController, records []protocol.Record, rejection error, done func(protocol.Error)) {
	s.Commit(records, func(err error) {
		switch {
		case err != nil:
			done(CommitErrorCode(err))
		case rejection != nil:
			done(CommitErrorCode(rejection))
		default:
			LogCredentialChanges(s.Env().Log, records)
			s.AwaitBrokers(func(err error) {
				if err != nil { // not NOT_CONTROLLER, because a retry would repeat the change
					done(protocol.ErrRequestTimedOut)
					return
				}
				done(protocol.ErrNone)
			})
		}
	})
}

// logTokenChanges logs each changed token. IDs are not secret.
func logTokenChanges(log event.Logger, records []protocol.Record) {
	for _, r := range records {
		switch m := r.Message.(type) {
		case *protocol.DelegationTokenRecord:
			event.ControllerTokenChanged.Logf(log, "delegation token %s of %q: expiry timestamp %d",
				m.TokenId, m.Owner, m.ExpirationTimestamp)
		case *protocol.RemoveDelegationTokenRecord:
			event.ControllerTokenRemoved.Logf(log, "delegation token %s removed", m.TokenId)
		}
	}
}
