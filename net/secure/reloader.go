package secure

import (
	"cmp"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"barnabas/core/env"
)

// Settings returns the value of a Kafka config such as ssl.keystore.location, or "" if it is not
// set.
type Settings func(name string) string

// Reloader holds the certificates of one listener or client. Create one with New. It is safe for
// concurrent use.
type Reloader struct {
	settings    Settings
	isServer    bool
	current     atomic.Pointer[tlsMaterial]
	isSuspended atomic.Bool

	mu         sync.Mutex   // serializes reloads
	lastReload atomic.Int64 // by ReloadIfStale, in nanoseconds
}

// tlsMaterial is one loaded version of the configs and their files.
type tlsMaterial struct {
	digest   [sha256.Size]byte // SHA-256 of all inputs
	options  options
	keys     []tls.Certificate
	trusted  *x509.CertPool // nil means the system's CAs
	policy   string         // the values of policyNames
	warnings []string
}

// configNames are the configs that affect the result, besides file contents.
var configNames = []string{
	"ssl.enabled.protocols", "ssl.cipher.suites", "ssl.client.auth", "ssl.endpoint.identification.algorithm", "ssl.keystore.location",
	"ssl.truststore.location", "ssl.key.password", "ssl.keystore.password", "ssl.truststore.password", "ssl.keystore.key", "ssl.keystore.certificate.chain", "ssl.truststore.certificates",
}

// policyNames are the configs that decide which clients are accepted.
var policyNames = []string{
	"ssl.truststore.location", "ssl.truststore.certificates", "ssl.client.auth", "ssl.enabled.protocols", "ssl.cipher.suites",
}

func (s Settings) values(names []string) string {
	var values []string
	for _, name := range names {
		values = append(values, s(name))
	}
	return fmt.Sprintf("%q", values)
}

// Equal reports whether both describe the same TLS configuration.
func (s Settings) Equal(other Settings) bool {
	return s.values(configNames) == other.values(configNames)
}

// New loads the configured certificates. serves is set for a listener, which needs its own key.
func New(settings Settings, serves bool) (*Reloader, error) {
	k := &Reloader{settings: settings, isServer: serves}
	now, err := k.load()
	if err != nil {
		return nil, err
	}
	k.current.Store(now)
	return k, nil
}

// Reload reads the stores again and reports whether anything has changed. It fails if they are
// unreadable or inconsistent, for example while a key has been replaced but its certificate has
// not. The previous certificates then stay in use.
func (k *Reloader) Reload() (changed bool, err error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	next, err := k.load()
	if changed = err == nil && next.digest != k.current.Load().digest; changed {
		k.current.Store(next)
	}
	k.isSuspended.Store(err != nil && k.settings.values(policyNames) != k.current.Load().policy)
	return changed, err
}

// IsSuspended reports whether handshakes fail because the settings for accepting clients have
// changed and cannot be loaded. The previous ones might accept clients that the operator has
// excluded.
func (k *Reloader) IsSuspended() bool { return k.isSuspended.Load() }

// Warnings name the store entries that were skipped or that peers may reject.
func (k *Reloader) Warnings() []string { return k.current.Load().warnings }

// ReloadIfStale reloads at most every ten seconds, for callers without a background watcher.
func (k *Reloader) ReloadIfStale(now time.Time) *Reloader {
	if last := k.lastReload.Load(); now.UnixNano()-last > int64(10*time.Second) && k.lastReload.CompareAndSwap(last, now.UnixNano()) {
		_, _ = k.Reload() // the listener with the same certificate logs any error
	}
	return k
}

// load reads the stores.
func (k *Reloader) load() (now *tlsMaterial, err error) {
	s, sum := k.settings, sha256.New()
	now = &tlsMaterial{policy: s.values(policyNames)}
	sum.Write([]byte(s.values(configNames)))
	if now.options, err = readOptions(s, k.isServer); err != nil {
		return nil, err
	}
	// load parses the inline PEM if there is any, or else the file. kind is ssl.keystore or
	// ssl.truststore.
	load := func(kind string, inline []string, parse func(store) ([]string, error)) (err error) {
		location, password := s(kind+".location"), s(kind+".password")
		st := store{password: password, keyPassword: firstNonEmpty(s("ssl.key.password"), password), passwordConfig: kind + ".password"}
		source := strings.Join(inline, " and ")
		switch {
		case s.has(inline...) && location != "" && k.isServer:
			return fmt.Errorf("%s.location would be ignored in favor of %s; remove one of them", kind, source)
		case s.has(inline...):
			for _, name := range inline {
				st.bytes = append(st.bytes, s(name)+"\n"...)
			}
		case location == "":
			return nil
		default:
			source = kind + ".location=" + location
			st.bytes, err = readStore(kind, location)
			sum.Write(st.bytes)
		}
		var warnings []string
		if err == nil {
			warnings, err = parse(st)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", source, err)
		}
		for _, warning := range warnings {
			now.warnings = append(now.warnings, source+": "+warning)
		}
		return nil
	}
	err = load("ssl.keystore", []string{"ssl.keystore.key", "ssl.keystore.certificate.chain"}, func(st store) (warnings []string, err error) {
		now.keys, warnings, err = st.keys()
		return warnings, err
	})
	if err != nil {
		return nil, err
	}
	if now.keys == nil && k.isServer {
		return nil, errors.New("no certificate is configured: set ssl.keystore.location, or use --tls to generate one for development")
	}
	err = load("ssl.truststore", []string{"ssl.truststore.certificates"}, func(st store) (warnings []string, err error) {
		now.trusted, warnings, err = st.trusted()
		return warnings, err
	})
	if err != nil {
		return nil, err
	}
	// otherwise every public CA would be trusted
	if now.trusted == nil && k.isServer && now.options.clientAuth != tls.NoClientCert {
		return nil, fmt.Errorf("ssl.client.auth=%s requires ssl.truststore.location, with the CAs that sign client certificates", s("ssl.client.auth"))
	}
	sum.Sum(now.digest[:0])
	return now, nil
}

func firstNonEmpty(words ...string) string {
	for _, w := range words {
		if w != "" {
			return w
		}
	}
	return ""
}

// Server returns the current configuration for incoming connections.
func (k *Reloader) Server() *tls.Config {
	if k.IsSuspended() {
		return &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
			return nil, errors.New("the listener's changed TLS configs cannot be loaded")
		}}
	}
	now := k.current.Load()
	c := now.options.config()
	c.Certificates, c.ClientAuth, c.ClientCAs = now.keys, now.options.clientAuth, now.trusted
	c.SessionTicketsDisabled = true // connections are long-lived, and tickets would outlive a certificate
	return c
}

// Client returns the configuration for dialing a broker by this host name or address.
func (k *Reloader) Client(host string) *tls.Config {
	now := k.current.Load()
	c := now.options.config()
	c.Certificates, c.ServerName = now.keys, host
	c.InsecureSkipVerify = true // VerifyConnection verifies instead, with Java's rules
	c.VerifyConnection = func(s tls.ConnectionState) error {
		return errors.Join(now.options.checkNegotiated(s), now.verify(s.PeerCertificates, host))
	}
	return c
}

// Subject returns the subject of the client's verified certificate, or "".
func (k *Reloader) Subject(state *tls.ConnectionState) string {
	if len(state.VerifiedChains) == 0 {
		return ""
	}
	return cmp.Or(Subject(state.PeerCertificates[0]), env.EmptySubject)
}

// OwnSubjects returns the subjects of the key store's certificates.
func (k *Reloader) OwnSubjects() (subjects []string) {
	for _, pair := range k.current.Load().keys {
		subjects = append(subjects, cmp.Or(Subject(pair.Leaf), env.EmptySubject))
	}
	return subjects
}

// Expires returns the earliest expiry of the listener's certificates.
func (k *Reloader) Expires() time.Time {
	var soonest time.Time
	for _, pair := range k.current.Load().keys {
		for _, der := range pair.Certificate {
			if c, err := x509.ParseCertificate(der); err == nil && (soonest.IsZero() || c.NotAfter.Before(soonest)) {
				soonest = c.NotAfter
			}
		}
	}
	return soonest
}

// CoversForNodes checks that other brokers accept the certificate for the host. Like Java, they
// also accept a matching common name.
func (k *Reloader) CoversForNodes(host string) error {
	for _, pair := range k.current.Load().keys {
		if matchesCommonName(pair.Leaf, host) {
			return nil
		}
	}
	return k.Covers(host)
}

// Covers checks that clients that dial the host accept the certificate.
func (k *Reloader) Covers(host string) error {
	var err error
	for _, pair := range k.current.Load().keys {
		if err = pair.Leaf.VerifyHostname(host); err == nil {
			return nil
		}
	}
	return err
}
