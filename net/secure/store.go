package secure

import (
	"bytes"
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"encoding/asn1"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"barnabas/net/textfile"
)

// store is the content of a key store or a trust store.
type store struct {
	bytes                 []byte
	password, keyPassword string
	passwordConfig        string // the config that holds password, for messages
}

// entries are the contents of a store in any format. They are used one by one: an unusable entry is
// skipped with a warning, and only a store without a usable entry is an error.
type entries struct {
	keys          []keyEntry
	certificates  []certificateEntry
	isSingleChain bool // all certificates belong to the only key
	skipped       []string
}

type keyEntry struct {
	name  string
	open  func() (any, error) // decrypts and parses the key, which a trust store does not need
	chain []certificateEntry  // nil if the format does not assign certificates to keys
}

type certificateEntry struct {
	name      string
	der       []byte
	isTrusted bool
}

// read detects the format by content and lists the entries.
func (s store) read() (e entries, err error) {
	text, _ := io.ReadAll(textfile.NewReader(bytes.NewReader(s.bytes))) // a binary format yields no PEM
	var fields []asn1.RawValue
	isDER := parses(s.bytes, &fields)
	switch {
	case bytes.HasPrefix(s.bytes, []byte{0xFE, 0xED, 0xFE, 0xED}):
		e, err = s.readJKS()
	case bytes.HasPrefix(s.bytes, []byte{0xCE, 0xCE, 0xCE, 0xCE}):
		err = errors.New("the JCEKS format is not supported; convert it with keytool -importkeystore -deststoretype PKCS12")
	case isDER && len(fields) > 1 && bytes.Equal(fields[0].FullBytes, []byte{asn1.TagInteger, 1, 3}): // PKCS12's version
		e, err = s.readPKCS12()
	case isDER && len(fields) == 3 && fields[0].Tag == asn1.TagSequence:
		e.certificates = []certificateEntry{{name: "the DER certificate", der: s.bytes, isTrusted: true}}
	case bytes.Contains(text, []byte("-----BEGIN ")):
		e, err = readPEM(string(text), s.keyPassword)
	case isDER:
		err = errors.New("it is DER, but neither a PKCS12 store nor a certificate; convert it to PEM with openssl")
	case len(s.bytes) > 1 && s.bytes[0] == 0x30 && s.bytes[1] >= 0x80:
		err = errCorruptPKCS12
	default:
		err = errors.New("it is not in PEM, PKCS12 or JKS format; PEM must be UTF-8, or UTF-16 with a byte-order mark")
	}
	switch {
	case errors.Is(err, errWrongPassword) && s.password == "":
		err = fmt.Errorf("the store is encrypted, and %s is not set", s.passwordConfig)
	case errors.Is(err, errWrongPassword):
		err = fmt.Errorf("%w: %s does not open the store", err, s.passwordConfig)
	}
	return e, err
}

// keys returns the usable private keys with their certificate chains.
func (s store) keys() (pairs []tls.Certificate, warnings []string, err error) {
	e, err := s.read()
	if err != nil {
		return nil, nil, err
	}
	for _, key := range e.keys {
		pair, err := e.pair(key)
		if err != nil {
			e.skipped = append(e.skipped, fmt.Sprintf("%s: %v", key.name, err))
			continue
		}
		pairs = append(pairs, pair)
		warnings = append(warnings, weakSignatures(pair)...)
	}
	if len(e.keys) == 0 {
		e.skipped = slices.Insert(e.skipped, 0, "it contains no private key")
	}
	if len(pairs) == 0 {
		return nil, nil, errors.New(strings.Join(e.skipped, "; "))
	}
	return pairs, append(warnings, e.skipWarnings()...), nil
}

func (e *entries) skipWarnings() (warnings []string) {
	for _, reason := range e.skipped {
		warnings = append(warnings, "skipped "+reason)
	}
	return warnings
}

// pair finds the certificate of a key by its public key, wherever it is in the store, and adds its
// issuers.
func (e *entries) pair(entry keyEntry) (pair tls.Certificate, err error) {
	key, err := entry.open()
	if err != nil {
		return pair, err
	}
	signer, ok := key.(crypto.Signer)
	if !ok {
		return pair, fmt.Errorf("a key of type %T cannot sign", key)
	}
	candidates, isChain := entry.chain, entry.chain != nil || e.isSingleChain
	if candidates == nil {
		candidates = e.certificates
	}
	if len(candidates) == 0 {
		return pair, errors.New("it contains a private key but no certificate")
	}
	var parsed []*x509.Certificate
	problem := "no certificate matches the private key"
	for _, candidate := range candidates {
		c, err := x509.ParseCertificate(candidate.der)
		if err != nil {
			problem += fmt.Sprintf(" (%s: %v)", candidate.name, err)
			continue
		}
		parsed = append(parsed, c)
		public, ok := c.PublicKey.(interface{ Equal(crypto.PublicKey) bool })
		if ok && public.Equal(signer.Public()) && (pair.Leaf == nil || !isChain && c.NotAfter.After(pair.Leaf.NotAfter)) {
			pair.Leaf = c
		}
	}
	if pair.Leaf == nil {
		return pair, errors.New(problem)
	}
	pair.PrivateKey = key
	if isChain {
		pair.Certificate = [][]byte{pair.Leaf.Raw}
		for _, c := range candidates {
			if !bytes.Equal(c.der, pair.Leaf.Raw) {
				pair.Certificate = append(pair.Certificate, c.der)
			}
		}
		return pair, nil
	}
	for chain := []*x509.Certificate{pair.Leaf}; len(pair.Certificate) < len(chain); {
		next := chain[len(pair.Certificate)]
		pair.Certificate = append(pair.Certificate, next.Raw)
		for _, c := range parsed {
			if !isSelfIssued(next) && c.Subject.String() == next.Issuer.String() && !slices.ContainsFunc(chain, c.Equal) {
				chain = append(chain, c)
			}
		}
	}
	return pair, nil
}

func isSelfIssued(c *x509.Certificate) bool { return bytes.Equal(c.RawIssuer, c.RawSubject) }

// weakSignatures warns of certificates that Java accepts and Go's TLS does not.
func weakSignatures(pair tls.Certificate) (warnings []string) {
	for _, der := range pair.Certificate {
		c, err := x509.ParseCertificate(der)
		if err == nil && !isSelfIssued(c) && (c.SignatureAlgorithm == x509.SHA1WithRSA || c.SignatureAlgorithm == x509.ECDSAWithSHA1) {
			warnings = append(warnings, fmt.Sprintf(
				"certificate %q is signed with SHA-1, which other brokers and many clients reject; reissue it with SHA-256", Subject(c)))
		}
	}
	return warnings
}

// trusted returns the usable certificates that the store trusts.
func (s store) trusted() (pool *x509.CertPool, warnings []string, err error) {
	e, err := s.read()
	if err != nil {
		return nil, nil, err
	}
	for _, entry := range e.certificates {
		if !entry.isTrusted {
			continue
		}
		c, err := x509.ParseCertificate(entry.der)
		if err != nil {
			e.skipped = append(e.skipped, fmt.Sprintf("%s: %v", entry.name, err))
			continue
		}
		if pool == nil {
			pool = x509.NewCertPool()
		}
		pool.AddCert(c)
	}
	switch {
	case pool != nil:
		return pool, e.skipWarnings(), nil
	case len(e.skipped) > 0:
		return nil, nil, fmt.Errorf("it has no usable certificate: %s", strings.Join(e.skipped, "; "))
	case len(e.certificates) > 0:
		return nil, nil, errors.New("none of its certificates is marked as trusted; add the CA with keytool -importcert, or use PEM")
	}
	return nil, nil, errors.New("it contains no certificate")
}

const storeBytesMax = 16 << 20

// readStore reads the file at a store's location. A key store may also be a directory with the
// two files of a Kubernetes TLS Secret.
func readStore(kind, location string) ([]byte, error) {
	if info, err := os.Stat(location); err != nil || !info.IsDir() || kind != "ssl.keystore" {
		return readFile(location)
	}
	var both []byte
	for _, name := range []string{"tls.key", "tls.crt"} {
		content, err := readFile(filepath.Join(location, name))
		if err != nil {
			return nil, fmt.Errorf("it is not a regular file, nor a directory with a usable %s: %w", name, err)
		}
		both = append(append(both, content...), '\n')
	}
	return both, nil
}

// readFile reads a store. It must be a regular file, because it is read repeatedly and must not
// block.
func readFile(path string) ([]byte, error) {
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return nil, err
	case !info.Mode().IsRegular():
		return nil, errors.New("it is not a regular file")
	case info.Size() > storeBytesMax:
		return nil, fmt.Errorf("it has %d bytes; the limit for a store is %d", info.Size(), storeBytesMax)
	}
	content, err := textfile.ReadBytes(path, storeBytesMax)
	if err == nil && len(bytes.TrimSpace(content)) == 0 {
		err = errors.New("the file is empty")
	}
	return content, err
}

// has reports whether any of the configs is set.
func (s Settings) has(names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return s(name) != "" })
}
