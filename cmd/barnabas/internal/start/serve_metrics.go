package main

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

	"barnabas/cmd/barnabas/internal/monitor"
	"barnabas/core/config"
	"barnabas/net/secure"
	"barnabas/net/server"
	"barnabas/net/textfile"
)

// door keeps strangers from metrics where other machines reach them, if the broker has a listener with TLS. Nil: everybody may come in.
func (s *site) door(address string) (*monitor.Door, error) {
	all := s.settings.Listeners()
	i := slices.IndexFunc(all, func(l config.Listener) bool { return l.Protocol.HasTLS() })
	if i < 0 || isLoopback(address) {
		return nil, nil
	}
	keeper, err := secure.New(server.TLSOf(func() *config.Settings { return s.settings }, all[i]), true)
	if err != nil {
		return nil, fmt.Errorf("listener %s speaks TLS: %w", all[i].Name, err)
	}
	token, err := s.token()
	if err != nil {
		return nil, fmt.Errorf("the token for metrics: %w", err)
	}
	return &monitor.Door{Token: token, TLS: &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
		c := keeper.Fresh(time.Now()).Server()
		c.ClientAuth = tls.NoClientCert
		return c, nil
	}}}, nil
}

// token reads the secret that Prometheus has to send, or makes one up if the settings name no file.
func (s *site) token() (string, error) {
	path := s.settings.String("metrics.token.file")
	isOurs := path == ""
	if isOurs {
		path = filepath.Join(s.settings.Folder(), "metrics-token")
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
