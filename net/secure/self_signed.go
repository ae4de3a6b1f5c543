package secure

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"slices"
	"time"

	"barnabas/net/textfile"
)

// SelfSigned is a generated CA and a broker certificate signed by it, for evaluation and
// development. Clients trust the CA, so the certificate can be renewed without affecting them.
type SelfSigned struct {
	KeyStoreFile string // the broker's key and certificate
	CAFile       string // the CA certificate, which clients trust
	caKeyFile    string // the CA's key
}

// SelfSignedIn returns the file paths within a directory.
func SelfSignedIn(folder string) SelfSigned {
	return SelfSigned{
		KeyStoreFile: filepath.Join(folder, "tls.pem"), CAFile: filepath.Join(folder, "tls-authority.pem"), caKeyFile: filepath.Join(folder, "tls-authority-key.pem"),
	}
}

// Files returns the paths of all files that Ensure writes.
func (s SelfSigned) Files() []string { return []string{s.KeyStoreFile, s.CAFile, s.caKeyFile} }

const (
	certificateValidity = 90 * 24 * time.Hour
	caValidity          = 10 * 365 * 24 * time.Hour
	// renewBefore is how long before its expiry a certificate is renewed.
	renewBefore = 30 * 24 * time.Hour
)

// SelfSignedSubject is the certificate's subject, regardless of its hosts.
const SelfSignedSubject = "CN=barnabas-broker"

// Ensure creates the CA and the certificate if they are missing, and renews a certificate that
// expires soon or lacks one of the hosts. It returns the validity of a new certificate, or 0 if the
// old one was kept.
func (t SelfSigned) Ensure(hosts []string, now time.Time) (made time.Duration, err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("cannot create a development certificate: %w", err)
		}
	}()
	authority, key, err := t.ensureCA(now)
	if err != nil {
		return 0, err
	}
	store, _ := textfile.ReadBytes(t.KeyStoreFile, textfile.MaxBytes) // an unreadable store is replaced
	if old, err := tls.X509KeyPair(store, store); err == nil {
		if isReusable(old.Leaf, authority, hosts, now) {
			return 0, nil
		}
		if subject := old.Leaf.Subject.String(); subject != SelfSignedSubject {
			return 0, fmt.Errorf("%s has the key of %q, which was not generated here: move the file, and name it in "+
				"ssl.keystore.location to use it", t.KeyStoreFile, subject)
		}
	}
	own, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return 0, err
	}
	leaf := &x509.Certificate{
		SerialNumber: newSerialNumber(), Subject: pkix.Name{CommonName: "barnabas-broker"}, NotBefore: now.Add(-time.Hour), NotAfter: now.Add(certificateValidity),
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
		BasicConstraintsValid: true,
	}
	for _, host := range hosts {
		if ip := net.ParseIP(host); ip != nil {
			leaf.IPAddresses = append(leaf.IPAddresses, ip)
		} else {
			leaf.DNSNames = append(leaf.DNSNames, host)
		}
	}
	der, err := x509.CreateCertificate(rand.Reader, leaf, authority, own.Public(), key)
	if err != nil {
		return 0, err
	}
	return certificateValidity, writePEM(t.KeyStoreFile, own, der)
}

// isReusable reports whether the certificate needs no renewal.
func isReusable(c, authority *x509.Certificate, hosts []string, now time.Time) bool {
	return c.CheckSignatureFrom(authority) == nil && now.Add(renewBefore).Before(c.NotAfter) &&
		!slices.ContainsFunc(hosts, func(host string) bool { return c.VerifyHostname(host) != nil })
}

// ensureCA loads the CA, or creates it if there is none.
func (t SelfSigned) ensureCA(now time.Time) (*x509.Certificate, crypto.Signer, error) {
	if certificate, key, err := t.readCA(); err == nil && now.Add(certificateValidity).Before(certificate.NotAfter) {
		return certificate, key, nil
	} else if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, nil, err
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, err
	}
	template := &x509.Certificate{
		SerialNumber: newSerialNumber(), Subject: pkix.Name{CommonName: "Barnabas, for trying things out"}, NotBefore: now.Add(-time.Hour),
		NotAfter: now.Add(caValidity), KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageCRLSign, IsCA: true, BasicConstraintsValid: true, MaxPathLenZero: true,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, nil, err
	}
	if err = errors.Join(writePEM(t.caKeyFile, key, nil), writePEM(t.CAFile, nil, der)); err != nil {
		return nil, nil, err
	}
	certificate, err := x509.ParseCertificate(der)
	return certificate, key, err
}

func (t SelfSigned) readCA() (*x509.Certificate, crypto.Signer, error) {
	certificate, err := textfile.ReadBytes(t.CAFile, textfile.MaxBytes)
	if err != nil {
		return nil, nil, err
	}
	key, err := textfile.ReadBytes(t.caKeyFile, textfile.MaxBytes)
	if err != nil {
		return nil, nil, err
	}
	pair, err := tls.X509KeyPair(certificate, key)
	if err != nil {
		return nil, nil, fmt.Errorf("%s and %s: %w", t.CAFile, t.caKeyFile, err)
	}
	return pair.Leaf, pair.PrivateKey.(crypto.Signer), nil
}

// createPrivateDir creates the directory with owner-only access if it is missing. Its parents get
// normal permissions.
func createPrivateDir(folder string) error {
	if err := os.MkdirAll(filepath.Dir(folder), 0o755); err != nil {
		return err
	}
	if err := os.Mkdir(folder, 0o700); err != nil && !errors.Is(err, os.ErrExist) {
		return err
	}
	return nil
}

// newSerialNumber returns a random serial number.
func newSerialNumber() *big.Int {
	n, err := rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 127))
	if err != nil {
		panic(err) // the system's random source has failed
	}
	return n.Add(n, big.NewInt(1))
}

// writePEM writes a key, a certificate or both to an owner-only file.
func writePEM(path string, key crypto.Signer, certificate []byte) error {
	var text bytes.Buffer
	if key != nil {
		der, err := x509.MarshalPKCS8PrivateKey(key)
		if err != nil {
			return err
		}
		_ = pem.Encode(&text, &pem.Block{Type: "PRIVATE KEY", Bytes: der})
	}
	if certificate != nil {
		_ = pem.Encode(&text, &pem.Block{Type: certificateBlock, Bytes: certificate})
	}
	return WriteSecret(path, text.Bytes())
}

// WriteSecret atomically writes an owner-only file, creating its directory if necessary.
func WriteSecret(path string, content []byte) error {
	if err := createPrivateDir(filepath.Dir(path)); err != nil {
		return err
	}
	file, err := os.CreateTemp(filepath.Dir(path), filepath.Base(path)+".*") // mode 0600
	if err != nil {
		return err
	}
	_, err = file.Write(content)
	if err = errors.Join(err, file.Sync(), file.Close()); err == nil {
		err = os.Rename(file.Name(), path)
	}
	if err != nil {
		_ = os.Remove(file.Name())
	}
	return err
}
