package tokens

import (
	"context"
	"errors"
	"fmt"
	"time"

	"barnabas/core/event"
)

const (
	// pollInterval is how often a file is read, and how soon a failed fetch is retried.
	pollInterval = 10 * time.Second
	refreshMin   = time.Second
	// onDemandRefreshInterval is the minimum time between fetches caused by unknown key ids, which
	// any unauthenticated client can send.
	onDemandRefreshInterval = 10 * time.Second
	// onDemandRefreshWait is how long the authentication that caused a fetch waits for it. It
	// occupies a worker.
	onDemandRefreshWait = time.Second
)

// Reload reloads the keys and reports whether they changed. If the JWKS cannot be read or parsed,
// the previous keys stay in use. A well-formed JWKS without a usable key revokes them, and is an
// error too.
func (k *Validator) Reload(ctx context.Context) (changed bool, err error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	text, err := k.source.read(ctx)
	k.isUnreachable.Store(err != nil)
	if err != nil || k.jwks != "" && text == k.jwks {
		return false, err
	}
	set, err := readKeys(text)
	if set != nil {
		k.keys.Store(set)
		k.jwks = ""
	}
	if err != nil {
		return false, fmt.Errorf("%s %w", k.source.name, err)
	}
	k.jwks = text
	return true, nil
}

// Warnings name the keys of the current JWKS that were skipped.
func (k *Validator) Warnings() []string { return k.keys.Load().skipped }

// Watch reloads the keys periodically and on demand until ctx ends, and logs each change of state.
func (k *Validator) Watch(ctx context.Context, log event.Logger) {
	failure := ""
	for {
		interval := pollInterval
		if k.source.client != nil {
			interval = max(k.settings.Refresh, refreshMin)
		}
		if failure != "" {
			interval = min(interval, pollInterval)
		}
		done := make(chan struct{})
		select {
		case <-ctx.Done():
			return
		case <-time.After(interval):
		case done = <-k.refreshRequests:
		}
		changed, err := k.Reload(ctx)
		close(done)
		previous := failure
		failure = ""
		switch {
		case errors.Is(err, context.Canceled):
		case err != nil:
			if failure = err.Error(); failure != previous {
				event.SecurityJWKSNotLoaded.Logf(log, "JWKS refresh failed, %d keys stay in use: %v", len(k.keys.Load().keys), err)
			}
		case changed || previous != "":
			event.SecurityJWKSLoaded.Logf(log, "loaded %d keys from %s", len(k.keys.Load().keys), k.source.name)
			for _, warning := range k.Warnings() {
				event.SecurityJWKSWarning.Logf(log, "%s", warning)
			}
		}
	}
}

// requestRefresh asks Watch for a fetch, at most once per onDemandRefreshInterval, and reports
// whether the fetch finished within onDemandRefreshWait. It does not wait for an endpoint that is
// known to be down.
func (k *Validator) requestRefresh() bool {
	now, last := time.Now(), k.lastRefreshRequest.Load()
	if k.source.client == nil || last != nil && now.Sub(*last) < onDemandRefreshInterval || !k.lastRefreshRequest.CompareAndSwap(last, &now) {
		return false
	}
	done := make(chan struct{})
	select {
	case k.refreshRequests <- done:
	default:
		return false
	}
	if k.isUnreachable.Load() {
		return false
	}
	select {
	case <-done:
		return true
	case <-time.After(onDemandRefreshWait):
		return false
	}
}
