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

// Settings returns the text of one of Kafka's settings, such as ssl.keystore.location, or "" if it is not given.
type Settings func(name string) string

// Reloader has the certificates of one listener, or of a client. Make one with New. It may be used from any goroutine.
type Reloader struct {
	settings    Settings
	isServer    bool
	current     atomic.Pointer[tlsMaterial]
	isSuspended atomic.Bool

	mu         sync.Mutex   // one renewal at a time
	lastReload atomic.Int64 // by Fresh, in nanoseconds
}

// tlsMaterial is what the settings and their files say at a time.
type tlsMaterial struct {
	digest   [sha256.Size]byte // of all that was read
	options  options
	keys     []tls.Certificate
	trusted  *x509.CertPool // nil: the authorities of this machine
	policy   string         // the values of policyNames
	warnings []string
}

// configNames are what counts beside the content of files.
var configNames = []string{
	"ssl.enabled.protocols", "ssl.cipher.suites", "ssl.client.auth", "ssl.endpoint.identification.algorithm", "ssl.keystore.location",
	"ssl.truststore.location", "ssl.key.password", "ssl.keystore.password", "ssl.truststore.password", "ssl.keystore.key", "ssl.keystore.certificate.chain", "ssl.truststore.certificates",
}

// policyNames are the settings that decide which clients are accepted.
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

// New reads the certificates that the settings name. serves says that they are those of a listener, which needs a key of its own.
func New(settings Settings, serves bool) (*Reloader, error) {
	k := &Reloader{settings: settings, isServer: serves}
	now, err := k.load()
	if err != nil {
		return nil, err
	}
	k.current.Store(now)
	return k, nil
}

// Reload reads everything again, and says whether it changed. Errors: it can't be read, or does not fit together, as while a key is replaced
// and its certificate is not yet. Then what was there goes on to count.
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

// IsSuspended reports whether handshakes fail because the settings for accepting clients have changed and
// cannot be loaded. The previous ones might accept clients that the operator has excluded.
func (k *Reloader) IsSuspended() bool { return k.isSuspended.Load() }

// Warnings name the store entries that were skipped or that peers may reject.
func (k *Reloader) Warnings() []string { return k.current.Load().warnings }

// ReloadIfStale renews at most every ten seconds, for users who have no clock of their own.
func (k *Reloader) ReloadIfStale(now time.Time) *Reloader {
	if last := k.lastReload.Load(); now.UnixNano()-last > int64(10*time.Second) && k.lastReload.CompareAndSwap(last, now.UnixNano()) {
		_, _ = k.Reload() // the listener with the same certificate tells of trouble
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
	// load parses the inline PEM if there is any, or else the file. kind is ssl.keystore or ssl.truststore.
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
			st.bytes, err = readFile(location)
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
		return nil, errors.New("there is no certificate for it: name one with ssl.keystore.location, or try things out with --tls, which makes one")
	}
	err = load("ssl.truststore", []string{"ssl.truststore.certificates"}, func(st store) (warnings []string, err error) {
		now.trusted, warnings, err = st.trusted()
		return warnings, err
	})
	if err != nil {
		return nil, err
	}
	if now.trusted == nil && k.isServer && now.options.clientAuth != tls.NoClientCert { // otherwise every public CA would be trusted
		return nil, fmt.Errorf("ssl.client.auth=%s needs ssl.truststore.location, with the authorities that vouch for clients", s("ssl.client.auth"))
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

// Server returns the configuration for clients that connect now.
func (k *Reloader) Server() *tls.Config {
	if k.IsSuspended() {
		return &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
			return nil, errors.New("the listener's changed TLS configs cannot be loaded")
		}}
	}
	now := k.current.Load()
	c := now.options.config()
	c.Certificates, c.ClientAuth, c.ClientCAs = now.keys, now.options.clientAuth, now.trusted
	c.SessionTicketsDisabled = true // connections last, and tickets would outlive a certificate
	return c
}

// Client returns the configuration for a broker that is dialled by this host name or address.
func (k *Reloader) Client(host string) *tls.Config {
	now := k.current.Load()
	c := now.options.config()
	c.Certificates, c.ServerName = now.keys, host
	c.InsecureSkipVerify = true // VerifyConnection does it, as Java does
	c.VerifyConnection = func(s tls.ConnectionState) error {
		return errors.Join(now.options.checkNegotiated(s), now.verify(s.PeerCertificates, host))
	}
	return c
}

// Subject returns who a client is; "": nobody vouches for him.
func (k *Reloader) Subject(state *tls.ConnectionState) string {
	if len(state.VerifiedChains) == 0 {
		return ""
	}
	return cmp.Or(Subject(state.PeerCertificates[0]), env.EmptySubject)
}

// Expires returns when the first of the listener's certificates runs out.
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

// CoversForNodes says whether other brokers accept the certificate for the host. They take a common name, too, as Java does.
func (k *Reloader) CoversForNodes(host string) error {
	for _, pair := range k.current.Load().keys {
		if matchesCommonName(pair.Leaf, host) {
			return nil
		}
	}
	return k.Covers(host)
}

// Covers says whether clients that dial the host accept the certificate. Errors: they don't, and why.
func (k *Reloader) Covers(host string) error {
	var err error
	for _, pair := range k.current.Load().keys {
		if err = pair.Leaf.VerifyHostname(host); err == nil {
			return nil
		}
	}
	return err
}
