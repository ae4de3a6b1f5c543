package krb5

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"sync"
	"time"
)

// replays serves the whole process, because its listeners and brokers may share a principal.
var replays replayCache

// replayCache holds the authenticators that were accepted and are still within the clock skew. It
// compares ciphertexts, so two logins in the same microsecond are not mistaken for a replay.
type replayCache struct {
	mu      sync.Mutex
	expiry  map[string]map[[16]byte]int64 // Unix time, by principal and hash
	sweptAt time.Time
}

const (
	// maxAuthenticators bounds the entries of one principal. At the limit that principal is rejected,
	// because an evicted entry could be replayed.
	maxAuthenticators = 200_000
	sweepInterval     = 30 * time.Second
)

func (c *replayCache) add(principal string, authenticator []byte, validUntil, now time.Time) error {
	sum := sha256.Sum256(authenticator)
	hash := [16]byte(sum[:])
	c.mu.Lock()
	defer c.mu.Unlock()
	if now.Sub(c.sweptAt) >= sweepInterval {
		c.sweep(now)
	}
	switch seen := c.expiry[principal]; {
	case seen[hash] != 0:
		return errors.New("the ticket is replayed: its authenticator was used before")
	case len(seen) >= maxAuthenticators:
		return fmt.Errorf("the principal authenticated more than %d times within the clock skew", maxAuthenticators)
	case seen == nil:
		c.expiry[principal] = make(map[[16]byte]int64)
	}
	c.expiry[principal][hash] = validUntil.Unix()
	return nil
}

// sweep drops expired entries. It leaves a margin for concurrent logins that read the clock earlier.
func (c *replayCache) sweep(now time.Time) {
	cutoff, kept := now.Add(-sweepInterval).Unix(), make(map[string]map[[16]byte]int64)
	for principal, seen := range c.expiry {
		maps.DeleteFunc(seen, func(_ [16]byte, expiry int64) bool { return expiry < cutoff })
		if len(seen) > 0 {
			kept[principal] = seen
		}
	}
	c.expiry, c.sweptAt = kept, now
}
