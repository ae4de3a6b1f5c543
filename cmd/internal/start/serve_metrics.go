package start

import (
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"barnabas/cmd/internal/monitor"
	"barnabas/core/config"
	"barnabas/net/secure"
	"barnabas/net/server"
	"barnabas/net/textfile"
)

// metricsAuth returns the TLS config and token for the metrics server if address is not loopback
// and the broker has a TLS listener. Otherwise it returns nil, for no authentication.
func (s *BrokerSpec) metricsAuth(address string) (*monitor.Auth, error) {
	all := s.Settings.Listeners()
	i := slices.IndexFunc(all, func(l config.Listener) bool { return l.Protocol.HasTLS() })
	if i < 0 || isLoopback(address) {
		return nil, nil
	}
	keeper, err := secure.New(server.TLSOf(func() *config.Settings { return s.Settings }, all[i]), true)
	if err != nil {
		return nil, fmt.Errorf("TLS config of listener %s: %w", all[i].Name, err)
	}
	token, err := s.metricsToken()
	if err != nil {
		return nil, fmt.Errorf("metrics token: %w", err)
	}
	return &monitor.Auth{Token: token, TLS: &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
		c := keeper.ReloadIfStale(time.Now()).Server()
		c.ClientAuth = tls.NoClientCert
		return c, nil
	}}}, nil
}

// metricsToken reads the bearer token from metrics.token.file. If that is unset, it keeps a
// generated token in the data directory.
func (s *BrokerSpec) metricsToken() (string, error) {
	path := s.Settings.String("metrics.token.file")
	isOurs := path == ""
	if isOurs {
		path = filepath.Join(s.Settings.DataDir(), "metrics-token")
	}
	token, err := textfile.FirstLine(path)
	if isOurs && errors.Is(err, os.ErrNotExist) {
		token = rand.Text()
		err = secure.WriteSecret(path, []byte(token+"\n"))
	}
	if token = strings.TrimSpace(token); token == "" && err == nil {
		err = fmt.Errorf("%s is empty", path)
	}
	return token, err
}
