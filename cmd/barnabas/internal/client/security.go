package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"barnabas/cmd/barnabas/internal/providers"
	"barnabas/core/config"
	"barnabas/net/secure"
	"barnabas/net/textfile"
)

// commandConfigVariable names the file that --command-config does.
const commandConfigVariable = "BARNABAS_COMMAND_CONFIG"

// clientSecurity is how a command reaches brokers. The zero value is in clear, and says not who asks.
type clientSecurity struct {
	file     string
	settings map[string]string // the client's, by Kafka's names
	tls      *secure.Keeper    // nil: nothing is encrypted
	login    *config.Login     // nil: nobody says who asks
}

// readSecurity reads a file of properties as Java's clients have it. What is not about security is left alone.
func readSecurity(file string, environ []string) (s clientSecurity, err error) {
	s.file = file
	if file == "" {
		return s, nil
	}
	content, err := os.ReadFile(file)
	if err != nil {
		return s, fmt.Errorf("--command-config: %w", err)
	}
	properties, err := textfile.Decode(content)
	if err != nil {
		return s, usagef("--command-config %s: %v", file, err)
	}
	pairs, err := config.Properties(file, properties)
	if err != nil {
		return s, usagef("%v", err)
	}
	if pairs, err = providers.Resolve(pairs, environ, isClientSecurityConfig); err != nil {
		return s, usagef("--command-config: %v", err)
	}
	if pairs, err = withJAASFile(pairs, environ); err != nil {
		return s, err
	}
	s.settings = map[string]string{"ssl.endpoint.identification.algorithm": "https", "security.protocol": "PLAINTEXT"}
	for _, p := range pairs {
		s.settings[p.Name] = strings.TrimSpace(p.Value)
	}
	protocol := config.Protocol(strings.ToUpper(s.settings["security.protocol"]))
	if protocol != config.Plaintext && !protocol.HasTLS() && !protocol.HasSASL() {
		return s, usagef("--command-config %s: security.protocol=%s is none of PLAINTEXT, SSL, SASL_PLAINTEXT, SASL_SSL", file, protocol)
	}
	if err := checkLibrdkafkaNames(s.settings, protocol); err != nil {
		return s, usagef("--command-config %s: %v", file, err)
	}
	if protocol.HasTLS() {
		s.tls, err = secure.New(func(name string) string { return s.settings[name] }, false)
	}
	if err == nil && protocol.HasSASL() {
		s.login, err = config.ClientLogin(s.settings)
	}
	if err != nil {
		return s, fmt.Errorf("--command-config %s: %w", file, err)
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
	{"sasl.username", []string{"sasl.jaas.config", config.JAASFileContent}},
}

// checkLibrdkafkaNames rejects a librdkafka config that the protocol needs, unless its Java counterpart is set too.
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
	return fmt.Errorf("it has librdkafka's config names, and this command reads Java's; set %s", strings.Join(problems, ", "))
}

// reach connects to a broker, and begins TLS if it speaks that.
func (f *clusterFlags) reach(address string, patience time.Duration) (net.Conn, error) {
	s, began := &f.security, time.Now()
	conn, err := f.p.dial(address, patience)
	if err != nil || s.tls == nil {
		return conn, err
	}
	host, _, _ := net.SplitHostPort(address)
	secured := tls.Client(conn, s.tls.Client(host))
	ctx, cancel := context.WithTimeout(context.Background(), patience-time.Since(began))
	defer cancel()
	if err := secured.HandshakeContext(ctx); err != nil {
		_ = conn.Close()
		return nil, s.explain(err)
	}
	return secured, nil
}

// errTLS is why a broker that is there could not be spoken to, and what to do.
type errTLS struct{ why string }

func (e errTLS) Error() string { return e.why }

// explain says why there is no TLS with a broker.
func (s *clientSecurity) explain(err error) error {
	var header tls.RecordHeaderError
	switch {
	case errors.As(err, &header), errors.Is(err, io.EOF), errors.Is(err, syscall.ECONNRESET):
		return errTLS{"it speaks no TLS there, and " + s.file + " says security.protocol=" + s.settings["security.protocol"]}
	case strings.Contains(err.Error(), "insecure algorithm"): // x509 has this cause only in the text
		return errTLS{"its certificate is signed with SHA-1 or MD5, which is not accepted; reissue it with SHA-256"}
	case errors.As(err, new(x509.UnknownAuthorityError)):
		return errTLS{"none of the authorities that " + s.file + " names vouches for its certificate"}
	case isTimeout(err):
		return errTLS{"no answer to the TLS handshake"}
	}
	return errTLS{err.Error()}
}
