package core

import (
	"errors"
	"slices"

	"barnabas/core/internal/history"
	"barnabas/core/security"
)

// A backup brings back the users, tokens and ACLs that were revoked since. Until the operator
// confirms the restore, they give no access to anyone but super users (rule S51).

var errAccessHeld = errors.New("the cluster was restored from a backup, and admits only super users until barnabas cluster confirm-recovery")

// isAccessHeld reports whether only super users are served. Without one, nobody could confirm.
func (b *Broker) isAccessHeld() bool {
	return history.AccessHold.IsSet(&b.image) && history.CleanupHold.IsSet(&b.image) && len(b.options.Settings.SuperUsers()) > 0
}

// checkRestoredUser returns an error if a user whose credential is in the metadata may not log in yet.
func (b *Broker) checkRestoredUser(name string) error {
	if b.isAccessHeld() && !slices.Contains(b.options.Settings.SuperUsers(), security.User(name).String()) {
		return errAccessHeld
	}
	return nil
}
