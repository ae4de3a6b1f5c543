package server

import (
	"fmt"
	stdnet "net"
	"os"
	"strings"

	"barnabas/core/config"
	"barnabas/core/event"
	"barnabas/core/security"
	"barnabas/net/internal/krb5"
)

// newKerberosAcceptors loads the keytab of each GSSAPI listener, and returns
// core.Options.AcceptGSSAPI.
func (s *Server) newKerberosAcceptors() (func(listener string) security.GSSAPIStep, error) {
	settings, acceptors := s.options.Settings, make(map[string]*krb5.Acceptor)
	for _, l := range settings.AllListeners() {
		k, _ := settings.Kerberos(l) // validated when the settings were parsed
		if k == nil {
			continue
		}
		acceptor, err := krb5.NewAcceptor(krb5.AcceptorOptions{
			Principal: k.Principal, Keytab: k.Keytab, Environ: os.Environ(),
			Rules: settings.ListenerValue(l.Name, krb5.RulesConfig),
			Warn: func(message string) {
				event.SecurityListenerWarning.Logf(s.postedLog(), "listener %s: %s", l.Name, message)
			},
		})
		if err != nil {
			return nil, fmt.Errorf("listener %s: Kerberos: %w", l.Name, err)
		}
		acceptors[l.Name] = acceptor
	}
	return func(listener string) security.GSSAPIStep { return acceptors[listener].Begin().Step }, nil
}

// advertiseKerberosHosts gives each GSSAPI listener an advertised host: the one that it binds, or
// for a wildcard that of its principal. Otherwise clients would be told an IP address, for which the
// KDC has no ticket.
func advertiseKerberosHosts(settings *config.Settings, listeners []config.Listener) {
	for i, l := range listeners {
		k, _ := settings.Kerberos(l)
		if k == nil || l.Advertised != "" {
			continue
		}
		host, _, _ := stdnet.SplitHostPort(l.Address)
		if host == "" || stdnet.ParseIP(host).IsUnspecified() {
			host, _, _ = strings.Cut(strings.TrimPrefix(k.Principal, k.Service+"/"), "@")
		}
		listeners[i].Advertised = stdnet.JoinHostPort(host, "0") // the bound port
	}
}
