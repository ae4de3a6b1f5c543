package monitor

import (
	"context"
	"fmt"
	"net/http"
	"sync/atomic"
)

// caughtUpCheck serves /readyz/caught-up, for which a rolling restart waits.
//
// Once it has passed, it ignores the ISRs for as long as the broker stays ready. One overloaded
// leader can drop all its followers, and Kubernetes replaces all unready pods of an update at once.
type caughtUpCheck struct {
	broker      Broker
	hasCaughtUp atomic.Bool
}

func (c *caughtUpCheck) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	err := CheckReady(r.Context(), c.broker)
	if err == nil && !c.hasCaughtUp.Load() {
		err = c.checkReplicas(r.Context())
	}
	c.hasCaughtUp.Store(err == nil)
	respondHealth(w, "ready", err)
}

func (c *caughtUpCheck) checkReplicas(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, healthTimeout)
	defer cancel()
	switch lagging, err := c.broker.LaggingReplicas(ctx); {
	case err != nil:
		return fmt.Errorf("the broker's event loop did not respond within %v", healthTimeout)
	case lagging > 0:
		return fmt.Errorf("replicas that are still catching up: %d", lagging)
	}
	return nil
}
