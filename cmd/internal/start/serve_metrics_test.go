package start

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"barnabas/core/config"
	"barnabas/net/secure"
)

// TestWhenMetricsNeedAToken checks that metrics need a token only on a non-loopback address of a
// broker with TLS.
func TestWhenMetricsNeedAToken(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "data")
	trial := secure.SelfSignedIn(dir)
	if _, err := trial.Ensure([]string{"localhost"}, time.Now()); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		listener, address string
		closed            bool
	}{
		{"SSL://localhost:0", "0.0.0.0:9644", true}, {"SSL://localhost:0", "localhost:9644", false}, {"PLAINTEXT://localhost:0", "0.0.0.0:9644", false},
	} {
		settings, _, err := config.Parse([]config.Pair{
			{Name: "listeners", Value: c.listener}, {Name: "log.dirs", Value: dir}, {Name: "ssl.keystore.location", Value: trial.KeyStoreFile},
		})
		if err != nil {
			t.Fatal(err)
		}
		s := BrokerSpec{Settings: settings}
		auth, err := s.metricsAuth(c.address)
		if err != nil || (auth != nil) != c.closed {
			t.Errorf("%s, metrics at %s: %v, %v", c.listener, c.address, auth, err)
		}
		if auth == nil {
			continue
		}
		saved, err := os.ReadFile(filepath.Join(dir, "metrics-token"))
		if err != nil || strings.TrimSpace(string(saved)) != auth.Token || len(auth.Token) < 20 {
			t.Errorf("the token is %q, and the file has %q, %v", auth.Token, saved, err)
		}
		if again, err := s.metricsAuth(c.address); err != nil || again.Token != auth.Token {
			t.Errorf("the next start has another token: %v", err)
		}
	}
}
