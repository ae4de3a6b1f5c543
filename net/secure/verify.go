package secure

import (
	"crypto/x509"
	"errors"
	"net"
	"strings"
)

// verify verifies the certificate chain of a dialed broker.
func (k *tlsMaterial) verify(chain []*x509.Certificate, host string) error {
	if len(chain) == 0 {
		return errors.New("the broker presented no certificate")
	}
	options := x509.VerifyOptions{Roots: k.trusted, Intermediates: x509.NewCertPool()}
	for _, c := range chain[1:] {
		options.Intermediates.AddCert(c)
	}
	if _, err := chain[0].Verify(options); err != nil {
		return err
	}
	if !k.options.verifyHostname {
		return nil
	}
	err := chain[0].VerifyHostname(host)
	if err != nil && matchesCommonName(chain[0], host) {
		return nil
	}
	return err
}

// matchesCommonName reports whether the certificate names the host only in its common name. Java
// accepts that and existing Kafka certificates may rely on it, but Go does not.
func matchesCommonName(c *x509.Certificate, host string) bool {
	if len(c.DNSNames) > 0 || net.ParseIP(host) != nil {
		return false
	}
	name, rest := strings.ToLower(c.Subject.CommonName), strings.ToLower(host)
	if below, ok := strings.CutPrefix(name, "*."); ok {
		_, rest, _ = strings.Cut(rest, ".")
		name = below
	}
	return name != "" && name == rest
}
