package client

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/sasl"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/jaas"
	"barnabas/cmd/internal/providers"
	"barnabas/core/config"
	realnet "barnabas/net"
	"barnabas/net/secure"
	"barnabas/net/textfile"
)

// CommandConfigEnv is the environment variable that provides the default for --command-config.
const CommandConfigEnv = "BARNABAS_COMMAND_CONFIG"

// Security holds a command's TLS and SASL settings. The zero value is plaintext without
// authentication.
type Security struct {
	file        string
	Properties  map[string]string // all properties of the file, by Kafka's names
	TLS         *secure.Reloader  // nil without TLS
	credentials *config.Login     // nil without SASL
	mechanism   sasl.Mechanism    // shared by all connections, because it caches Kerberos tickets
}

// HasIdentity reports whether the client authenticates, with SASL or with a certificate.
func (s *Security) HasIdentity() bool {
	return s.credentials != nil || s.TLS != nil && s.Properties["ssl.keystore.location"]+s.Properties["ssl.keystore.key"] != ""
}

// LoadSecurity reads a Java client properties file. Properties unrelated to security are not
// validated.
func LoadSecurity(file string, environ []string) (s Security, err error) {
	s.file = file
	if file == "" {
		return s, nil
	}
	content, err := textfile.ReadBytes(file, textfile.MaxBytes)
	if err != nil {
		return s, fmt.Errorf("--command-config: %w", err)
	}
	properties, err := textfile.DecodeWithComments(content)
	if err != nil {
		return s, cli.Usagef("--command-config %s: %v", file, err)
	}
	pairs, err := config.Properties(file, properties)
	if err != nil {
		return s, cli.Usagef("%v", err)
	}
	if pairs, err = providers.Resolve(pairs, environ, isClientSecurityConfig); err != nil {
		return s, cli.Usagef("--command-config: %v", err)
	}
	if pairs, err = jaas.Load(pairs, environ); err != nil {
		return s, err
	}
	s.Properties = map[string]string{"ssl.endpoint.identification.algorithm": "https", "security.protocol": "PLAINTEXT"}
	for _, p := range pairs {
		if err := config.CheckNoPrivateKey(p); err != nil {
			return s, cli.Usagef("--command-config: %v", err)
		}
		s.Properties[p.Name] = strings.TrimSpace(p.Value)
	}
	protocol := config.Protocol(strings.ToUpper(s.Properties["security.protocol"]))
	if protocol != config.Plaintext && !protocol.HasTLS() && !protocol.HasSASL() {
		return s, cli.Usagef("--command-config %s: security.protocol=%s is not one of PLAINTEXT, SSL, SASL_PLAINTEXT, SASL_SSL", file, protocol)
	}
	if err := checkLibrdkafkaNames(s.Properties, protocol); err != nil {
		return s, cli.Usagef("--command-config %s: %v", file, err)
	}
	if protocol.HasTLS() {
		s.TLS, err = secure.New(func(name string) string { return s.Properties[name] }, false)
	}
	if err == nil && protocol.HasSASL() {
		s.credentials, err = jaas.ClientLogin(s.Properties)
		if err != nil && s.Properties["sasl.jaas.config"]+s.Properties[config.JAASFileConfig] == "" {
			err = errors.Join(err, jaas.CheckEnvironment(environ))
		}
	}
	if err != nil {
		return s, fmt.Errorf("--command-config %s: %w", file, err)
	}
	if s.credentials != nil {
		s.mechanism = saslMechanism(s.credentials, environ)
	}
	return s, nil
}

func isClientSecurityConfig(name string) bool {
	return name == "security.protocol" || name == config.JAASFileConfig || strings.HasPrefix(name, "ssl.") || strings.HasPrefix(name, "sasl.")
}

// librdkafkaNames are librdkafka's security configs, each with the Java configs that replace it.
var librdkafkaNames = []struct {
	name    string
	instead []string
}{
	{"ssl.ca.location", []string{"ssl.truststore.location", "ssl.truststore.certificates"}},
	{"ssl.ca.pem", []string{"ssl.truststore.certificates", "ssl.truststore.location"}},
	{"ssl.certificate.location", []string{"ssl.keystore.location", "ssl.keystore.certificate.chain"}},
	{"ssl.certificate.pem", []string{"ssl.keystore.certificate.chain", "ssl.keystore.location"}},
	{"ssl.key.location", []string{"ssl.keystore.location", "ssl.keystore.key"}},
	{"ssl.key.pem", []string{"ssl.keystore.key", "ssl.keystore.location"}},
	{"sasl.mechanisms", []string{"sasl.mechanism"}},
	{"sasl.kerberos.keytab", []string{"sasl.jaas.config", config.JAASFileContent}},
	{"sasl.username", []string{"sasl.jaas.config", config.JAASFileContent}},
}

// checkLibrdkafkaNames rejects a librdkafka config that the protocol needs, unless its Java
// counterpart is set too.
func checkLibrdkafkaNames(settings map[string]string, protocol config.Protocol) error {
	var problems []string
	isSet := func(name string) bool { return settings[name] != "" }
	for _, l := range librdkafkaNames {
		isNeeded := protocol.HasTLS() && strings.HasPrefix(l.name, "ssl.") || protocol.HasSASL() && strings.HasPrefix(l.name, "sasl.")
		if isNeeded && isSet(l.name) && !slices.ContainsFunc(l.instead, isSet) {
			problems = append(problems, l.instead[0]+" instead of "+l.name)
		}
	}
	if problems == nil {
		return nil
	}
	return fmt.Errorf("the file uses librdkafka's config names, but this command reads Java's; set %s", strings.Join(problems, ", "))
}

// dial connects to a broker and completes the TLS handshake if TLS is configured.
func (f *ClusterFlags) dial(address string, timeout time.Duration) (net.Conn, error) {
	s, startTime := &f.Security, time.Now()
	conn, err := f.p.Dial(address, timeout)
	if err != nil || s.TLS == nil {
		return conn, err
	}
	host, _, _ := net.SplitHostPort(address)
	secured := tls.Client(conn, s.TLS.Client(host))
	ctx, cancel := context.WithTimeout(context.Background(), timeout-time.Since(startTime))
	defer cancel()
	if err := secured.HandshakeContext(ctx); err != nil {
		_ = conn.Close()
		return nil, s.explainTLSError(err)
	}
	return secured, nil
}

// tlsError is a TLS failure or mismatch with a reachable broker. The message includes the remedy.
type tlsError struct{ message string }

func (e tlsError) Error() string { return e.message }

// explainTLSError converts a handshake error to a tlsError.
func (s *Security) explainTLSError(err error) error {
	var header tls.RecordHeaderError
	switch {
	case errors.As(err, &header), errors.Is(err, io.EOF), realnet.HasErrno(err, syscall.ECONNRESET):
		return tlsError{"the listener does not use TLS, but " + s.file + " sets security.protocol=" + s.Properties["security.protocol"]}
	case strings.Contains(err.Error(), "insecure algorithm"): // x509 reports this cause only in the message
		return tlsError{"its certificate is signed with SHA-1 or MD5, which is not accepted; reissue it with SHA-256"}
	case errors.As(err, new(x509.UnknownAuthorityError)):
		return tlsError{"its certificate is not signed by a CA that " + s.file + " trusts"}
	case isTimeout(err):
		return tlsError{"the TLS handshake timed out"}
	}
	return tlsError{err.Error()}
}
