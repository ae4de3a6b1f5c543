package monitor

import (
	"context"
	"net/http"
	"testing"
)

func (s *fakeBroker) LaggingReplicas(ctx context.Context) (int, error) {
	return s.lagging, s.Turns(ctx)
}

func TestCaughtUp(t *testing.T) {
	b := &fakeBroker{}
	s := startServer(t, b)
	for _, step := range []struct {
		name    string
		isReady bool
		lagging int
		want    int
	}{
		{"starting", false, 0, http.StatusServiceUnavailable},
		{"catching up", true, 2, http.StatusServiceUnavailable},
		{"caught up", true, 0, http.StatusOK},
		{"dropped by a leader", true, 1, http.StatusOK},
		{"not serving", false, 1, http.StatusServiceUnavailable},
		{"catching up again", true, 1, http.StatusServiceUnavailable},
	} {
		b.metrics.Ready, b.lagging = step.isReady, step.lagging
		if code, body := get(t, s, "/readyz/caught-up"); code != step.want {
			t.Errorf("%s: got %d %s, want %d", step.name, code, body, step.want)
		}
	}
}
