package secure

import (
	"time"
)

// This file keeps former exported names compiling.

// Deprecated: Use Reloader.
type Keeper = Reloader

// Deprecated: Use ReloadIfStale.
func (k *Reloader) Fresh(now time.Time) *Reloader { return k.ReloadIfStale(now) }

// Deprecated: Use Reload.
func (k *Reloader) Renew() (changed bool, err error) { return k.Reload() }

// Deprecated: Use SelfSigned.
type Trial = SelfSigned

// Deprecated: Use SelfSignedIn.
func TrialIn(folder string) SelfSigned { return SelfSignedIn(folder) }

// Deprecated: Use SelfSignedSubject.
const TrialSubject = SelfSignedSubject
