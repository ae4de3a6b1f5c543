package monitor

import (
	"crypto/tls"
	"crypto/x509"
	"io"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"barnabas/core"
	"barnabas/net/secure"
)

// TestOnlyMetricsNeedTheToken checks that metrics need the token, that health checks do not, and that both use TLS.
func TestOnlyMetricsNeedTheToken(t *testing.T) {
	trial := secure.SelfSignedIn(t.TempDir())
	if _, err := trial.Ensure([]string{"127.0.0.1"}, time.Now()); err != nil {
		t.Fatal(err)
	}
	pair, err := tls.LoadX509KeyPair(trial.KeyStoreFile, trial.KeyStoreFile)
	if err != nil {
		t.Fatal(err)
	}
	s, err := Start("127.0.0.1:0", "devel", &fakeBroker{metrics: core.Metrics{Ready: true}}, &Auth{TLS: &tls.Config{Certificates: []tls.Certificate{pair}}, Token: "secret"}, false)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
	authority, err := os.ReadFile(trial.CAFile)
	if err != nil {
		t.Fatal(err)
	}
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM(authority)
	client := http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: pool}}}
	t.Cleanup(client.CloseIdleConnections)
	url := strings.TrimSuffix(s.URL(), "/metrics")
	for _, c := range []struct {
		path, credentials string
		code              int
	}{
		{"/metrics", "", http.StatusUnauthorized},
		{"/metrics", "Bearer guess", http.StatusUnauthorized},
		{"/metrics", "secret", http.StatusUnauthorized},
		{"/", "", http.StatusUnauthorized},
		{"/metrics", "Bearer secret", http.StatusOK},
		{"/readyz", "", http.StatusOK},
		{"/readyz/caught-up", "", http.StatusOK},
		{"/livez", "", http.StatusOK},
	} {
		request, err := http.NewRequest(http.MethodGet, url+c.path, nil)
		if err != nil {
			t.Fatal(err)
		}
		request.Header.Set("Authorization", c.credentials)
		response, err := client.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		body, _ := io.ReadAll(response.Body)
		_ = response.Body.Close()
		if response.StatusCode != c.code || strings.Contains(string(body), "barnabas_ready") != (c.path == "/metrics" && c.code == http.StatusOK) {
			t.Errorf("%s with %q: %d %s", c.path, c.credentials, response.StatusCode, body)
		}
	}
}
