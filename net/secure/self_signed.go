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
)

// SelfSigned is an authority of a broker's own, with a certificate for it: for trying things out. Clients trust the authority, so that the
// certificate can be renewed without them.
type SelfSigned struct {
	KeyStoreFile string // the file with the broker's key and certificate
	CAFile       string // the file with the authority's certificate, which clients trust
	caKeyFile    string // the file with the authority's key
}

// SelfSignedIn returns where they are in a folder.
func SelfSignedIn(folder string) SelfSigned {
	return SelfSigned{
		KeyStoreFile: filepath.Join(folder, "tls.pem"), CAFile: filepath.Join(folder, "tls-authority.pem"), caKeyFile: filepath.Join(folder, "tls-authority-key.pem"),
	}
}

const (
	certificateValidity = 90 * 24 * time.Hour
	caValidity          = 10 * 365 * 24 * time.Hour
	// renewBefore is how long before its end a certificate is made anew.
	renewBefore = 30 * 24 * time.Hour
)

// SelfSignedSubject is who the certificate is of, whatever hosts it is for.
const SelfSignedSubject = "CN=barnabas-broker"

// Ensure makes what is missing, runs out soon, or lacks one of the hosts. It returns how long a new certificate is valid, or 0 if the old one
// will do.
func (t SelfSigned) Ensure(hosts []string, now time.Time) (made time.Duration, err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("could not make a certificate for trying things out: %w", err)
		}
	}()
	authority, key, err := t.ensureCA(now)
	if err != nil {
		return 0, err
	}
	if old, err := tls.LoadX509KeyPair(t.KeyStoreFile, t.KeyStoreFile); err == nil && isReusable(old.Leaf, authority, hosts, now) {
		return 0, nil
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

// isReusable says whether the certificate can go on to be used.
func isReusable(c, authority *x509.Certificate, hosts []string, now time.Time) bool {
	return c.CheckSignatureFrom(authority) == nil && now.Add(renewBefore).Before(c.NotAfter) &&
		!slices.ContainsFunc(hosts, func(host string) bool { return c.VerifyHostname(host) != nil })
}

// ensureCA returns the authority, and makes it if there is none.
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
	certificate, err := os.ReadFile(t.CAFile)
	if err != nil {
		return nil, nil, err
	}
	key, err := os.ReadFile(t.caKeyFile)
	if err != nil {
		return nil, nil, err
	}
	pair, err := tls.X509KeyPair(certificate, key)
	if err != nil {
		return nil, nil, fmt.Errorf("%s and %s: %w", t.CAFile, t.caKeyFile, err)
	}
	return pair.Leaf, pair.PrivateKey.(crypto.Signer), nil
}

// createPrivateDir makes the folder for this user alone, if there is none. Those above it are nobody's secret.
func createPrivateDir(folder string) error {
	if err := os.MkdirAll(filepath.Dir(folder), 0o755); err != nil {
		return err
	}
	if err := os.Mkdir(folder, 0o700); err != nil && !errors.Is(err, os.ErrExist) {
		return err
	}
	return nil
}

// newSerialNumber is a number that no other certificate has.
func newSerialNumber() *big.Int {
	n, err := rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 127))
	if err != nil {
		panic(err) // the system has no randomness
	}
	return n.Add(n, big.NewInt(1))
}

// writePEM writes a key and a certificate, those that are given, for this user alone.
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

// WriteSecret writes a file that this user alone may read, whole or not at all. It makes the folder if there is none.
func WriteSecret(path string, content []byte) error {
	if err := createPrivateDir(filepath.Dir(path)); err != nil {
		return err
	}
	file, err := os.CreateTemp(filepath.Dir(path), filepath.Base(path)+".*") // with 0600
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
