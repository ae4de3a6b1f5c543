package secure

import (
	"bytes"
	"crypto/sha1"
	"crypto/x509"
	"fmt"
	"strings"

	"github.com/pavlo-v-chernykh/keystore-go/v4"
)

// readJKS lists the keys and certificates of a store. As in Java, the certificate of a key is
// trusted too.
func (s store) readJKS() (e entries, err error) {
	java := keystore.New(keystore.WithOrderedAliases())
	content := s.bytes
	if s.password == "" && len(content) > sha1.Size {
		// Java skips the integrity check without a password. The library cannot, so it gets a
		// matching digest.
		content = content[:len(content)-sha1.Size]
		sum := sha1.Sum(append([]byte("Mighty Aphrodite"), content...))
		content = append(bytes.Clone(content), sum[:]...)
	}
	if err := java.Load(bytes.NewReader(content), []byte(s.password)); err != nil {
		if strings.Contains(err.Error(), "invalid digest") {
			return e, errWrongPassword
		}
		return e, fmt.Errorf("the JKS store is truncated or corrupt: %w", err)
	}
	for _, alias := range java.Aliases() {
		name := fmt.Sprintf("entry %q", alias)
		if trusted, err := java.GetTrustedCertificateEntry(alias); err == nil {
			e.certificates = append(e.certificates, certificateEntry{name: name, der: trusted.Certificate.Content, isTrusted: true})
			continue
		}
		chain, err := java.GetPrivateKeyEntryCertificateChain(alias)
		if err != nil {
			return e, fmt.Errorf("%s: %w", name, err)
		}
		key := keyEntry{name: name, open: func() (any, error) {
			entry, err := java.GetPrivateKeyEntry(alias, []byte(s.keyPassword))
			if err != nil {
				return nil, fmt.Errorf("ssl.key.password does not decrypt the private key: %w", err)
			}
			return x509.ParsePKCS8PrivateKey(entry.PrivateKey)
		}}
		for i, c := range chain {
			key.chain = append(key.chain, certificateEntry{name: name, der: c.Content, isTrusted: i == 0})
		}
		e.keys, e.certificates = append(e.keys, key), append(e.certificates, key.chain...)
	}
	return e, nil
}
