package server

import (
	"crypto/tls"
	"fmt"
	stdnet "net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"barnabas/core/config"
	"barnabas/core/event"
	"barnabas/net"
	"barnabas/net/secure"
)

// certificates holds the certificates of all TLS listeners.
type certificates struct {
	server    *Server
	listeners []*listenerCertificates
}

type listenerCertificates struct {
	*secure.Reloader
	listener config.Listener

	reloaded atomic.Pointer[chan struct{}] // closed when the latest change of the configs is loaded

	mu                sync.Mutex // the watcher and changes of the configs both reload
	lastError         string     // the outcome of the last reload
	lastExpiryWarning time.Time
}

// readCertificates loads the certificates. It fails if a TLS listener has no usable one.
func (s *Server) readCertificates() (*certificates, error) {
	c := &certificates{server: s}
	settings := s.options.Settings
	for _, l := range slices.Concat(settings.Listeners(), settings.ControllerListeners(), []config.Listener{settings.ControllerListener()}) {
		isKnown := slices.ContainsFunc(c.listeners, func(k *listenerCertificates) bool { return k.listener.Name == l.Name })
		if !l.Protocol.HasTLS() || isKnown {
			continue
		}
		k, err := secure.New(TLSOf(s.settings.Load, l), l.Address != "")
		if err != nil {
			return nil, fmt.Errorf("listener %s uses TLS: %w", l.Name, err)
		}
		for _, warning := range k.Warnings() {
			event.SecurityListenerWarning.Logf(s.log, "listener %s: %s", l.Name, warning)
		}
		c.listeners = append(c.listeners, &listenerCertificates{Reloader: k, listener: l})
	}
	return c, nil
}

// TLSOf returns the TLS configs of one listener. As in Kafka, a SASL listener requests client
// certificates only if ssl.client.auth has that listener's prefix. now returns the current
// settings, which can change at run time.
func TLSOf(now func() *config.Settings, l config.Listener) secure.Settings {
	return func(name string) string {
		s := now()
		if name == "ssl.client.auth" && l.Protocol == config.SASLTLS && !s.HasOverride(l.Name, name) {
			return "none"
		}
		// A listener's own store hides the broker's store in the other form, file or inline PEM.
		for _, other := range alternatives[name] {
			if !s.HasOverride(l.Name, name) && s.HasOverride(l.Name, other) && s.ListenerValue(l.Name, other) != "" {
				return ""
			}
		}
		return s.ListenerValue(l.Name, name)
	}
}

var alternatives = map[string][]string{
	"ssl.truststore.location": {"ssl.truststore.certificates"}, "ssl.truststore.certificates": {"ssl.truststore.location"},
	"ssl.keystore.location": {"ssl.keystore.key", "ssl.keystore.certificate.chain"},
	"ssl.keystore.key":      {"ssl.keystore.location"}, "ssl.keystore.certificate.chain": {"ssl.keystore.location"},
}

// byListener returns the value for net.Options.TLS.
func (c *certificates) byListener() map[string]net.TLS {
	all := make(map[string]net.TLS)
	for _, k := range c.listeners {
		all[k.listener.Name] = k
	}
	return all
}

// subjects implements env.Env.Subjects.
func (c *certificates) subjects(listener string) []string {
	for _, k := range c.listeners {
		if k.listener.Name == listener {
			return k.OwnSubjects()
		}
	}
	return nil
}

// reloadInterval is how often certificates are reloaded, so that a renewal needs no signal to the
// broker.
const reloadInterval = 10 * time.Second

// watch reloads the certificates periodically and logs changes, until ended is closed.
func (c *certificates) watch(ended <-chan struct{}) {
	if len(c.listeners) == 0 {
		return
	}
	ticker := time.NewTicker(reloadInterval)
	defer ticker.Stop()
	for {
		for _, k := range c.listeners {
			k.reloadAndCheckExpiry(time.Now(), c.server.postedLog())
		}
		select {
		case <-ticker.C:
		case <-ended:
			return
		}
	}
}

const (
	day = 24 * time.Hour
	// Expiry warnings start expiryWarningPeriod before a certificate expires, and repeat every
	// expiryWarningInterval.
	expiryWarningPeriod   = 30 * day
	expiryWarningInterval = day
)

// reloadInBackground applies changed configs. Reading the stores may block, so new connections wait
// for it instead of the event loop. None of them gets the previous configs.
func (k *listenerCertificates) reloadInBackground(to event.Logger) {
	reloaded := make(chan struct{})
	k.reloaded.Store(&reloaded)
	go func() {
		defer close(reloaded)
		k.reload(to)
	}()
}

func (k *listenerCertificates) awaitReload() {
	if reloaded := k.reloaded.Load(); reloaded != nil {
		<-*reloaded
	}
}

// Server implements net.TLS.
func (k *listenerCertificates) Server() *tls.Config {
	k.awaitReload()
	return k.Reloader.Server()
}

// Client implements net.TLS.
func (k *listenerCertificates) Client(host string) *tls.Config {
	k.awaitReload()
	return k.Reloader.Client(host)
}

// reload reloads the stores and logs the outcome if it changed.
func (k *listenerCertificates) reload(to event.Logger) {
	var entries []event.Entry
	log, name := event.Handler(func(entry event.Entry) { entries = append(entries, entry) }), k.listener.Name
	k.mu.Lock()
	changed, err := k.Reload()
	isSuspended, previous := k.IsSuspended(), k.lastError
	k.lastError = fmt.Sprint(isSuspended, err)
	switch {
	case (isSuspended || err != nil) && k.lastError == previous:
	case isSuspended:
		event.SecurityListenerSuspended.Logf(log,
			"listener %s rejects new connections until its changed TLS configs can be loaded: %v", name, err)
	case err != nil:
		event.SecurityCertificateNotReloaded.Logf(log, "listener %s keeps its previous certificate: %v", name, err)
	case changed:
		event.SecurityCertificateReloaded.Logf(log, "listener %s reloaded its TLS configuration; its certificate is valid until %s",
			name, k.Expires().UTC().Format(time.DateOnly))
		for _, warning := range k.Warnings() {
			event.SecurityListenerWarning.Logf(log, "listener %s: %s", name, warning)
		}
		k.lastExpiryWarning = time.Time{}
	}
	k.mu.Unlock()
	for _, entry := range entries { // outside the lock: the sink may wait for the event loop
		entry.Forward(to)
	}
}

// reloadAndCheckExpiry reloads the certificate and warns if it expires soon.
func (k *listenerCertificates) reloadAndCheckExpiry(now time.Time, log event.Logger) {
	k.reload(log)
	expires := k.Expires()
	left := expires.Sub(now)
	k.mu.Lock()
	isDue := !expires.IsZero() && left <= expiryWarningPeriod && now.Sub(k.lastExpiryWarning) >= expiryWarningInterval
	if isDue {
		k.lastExpiryWarning = now
	}
	k.mu.Unlock()
	if !isDue {
		return
	}
	if left <= 0 {
		event.SecurityCertificateExpired.Logf(log,
			"the certificate of listener %s expired on %s: clients will reject it; replace it", k.listener.Name, expires.UTC().Format(time.DateTime))
		return
	}
	event.SecurityCertificateExpiring.Logf(log,
		"the certificate of listener %s expires in %d days: replace the file of ssl.keystore.location, which the broker reloads; "+
			"an inline certificate needs a config change or a restart", k.listener.Name, int(left/day))
}

// checkAdvertisedHosts warns of advertised hosts that the certificate does not cover, to which
// clients would refuse to connect. addresses are those of the open listeners.
func (c *certificates) checkAdvertisedHosts(addresses []string) {
	for i, l := range c.server.listeners() {
		at := slices.IndexFunc(c.listeners, func(k *listenerCertificates) bool { return k.listener.Name == l.Name })
		if at < 0 || i >= len(addresses) {
			continue
		}
		told := firstNonEmpty(l.Advertised, addresses[i])
		host, _, err := stdnet.SplitHostPort(told)
		if ip := stdnet.ParseIP(host); err != nil || host == "" || ip != nil && ip.IsUnspecified() {
			host = hostName()
		}
		if err := c.listeners[at].Covers(host); err != nil {
			event.SecurityAdvertisedHostNotCovered.Logf(c.server.log,
				"listener %s advertises %s, which its certificate does not cover: %s; most clients will reject it",
				l.Name, told, strings.TrimPrefix(err.Error(), "x509: "))
		}
	}
	c.checkControllerHost()
}

// checkControllerHost warns if the certificate does not cover the host of this node's controller
// address.
func (c *certificates) checkControllerHost() {
	s := c.server.options.Settings
	for _, v := range s.Voters() {
		at := slices.IndexFunc(c.listeners, func(k *listenerCertificates) bool { return k.listener.Name == s.ControllerListener().Name })
		host, _, _ := stdnet.SplitHostPort(v.Address)
		if int(v.ID) != s.Int("node.id") || at < 0 || host == "" {
			continue
		}
		if err := c.listeners[at].CoversForNodes(host); err != nil {
			event.SecurityControllerHostNotCovered.Logf(c.server.log,
				"other nodes connect to this controller at %s, which its certificate does not cover: %s; they will reject it",
				v.Address, strings.TrimPrefix(err.Error(), "x509: "))
		}
	}
}

func firstNonEmpty(words ...string) string {
	for _, w := range words {
		if w != "" {
			return w
		}
	}
	return ""
}
