package secure

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"software.sslmate.com/src/go-pkcs12"
)

// layout returns a store that testdata/make-layouts wrote.
func layout(t *testing.T, name string) store {
	t.Helper()
	return store{bytes: []byte(read(t, "testdata/layouts/"+name)), password: "changeit", keyPassword: "changeit", passwordConfig: "PASSWORD"}
}

func chainOf(t *testing.T, pair tls.Certificate) (chain []*x509.Certificate, names string) {
	t.Helper()
	for _, der := range pair.Certificate {
		c, err := x509.ParseCertificate(der)
		if err != nil {
			t.Fatal(err)
		}
		chain, names = append(chain, c), names+c.Subject.CommonName+" "
	}
	return chain, names
}

func TestKeyStoreLayouts(t *testing.T) {
	const chain = "leaf intermediate root "
	for name, want := range map[string]string{
		"chain.p12": chain, "rc2.p12": chain, "ca-first.p12": chain, "chain.jks": chain, "leaf-last.pem": chain, "md5-des.pem": chain,
		"two-keys.p12": chain + "other ", "sha1.pem": "leaf signed with SHA-1",
		"dek-info.pem": "error: block 1: the private key is encrypted in OpenSSL's legacy format",
		"root.der":     "error: it contains no private key",
	} {
		pairs, warnings, err := layout(t, name).keys()
		got := ""
		for _, pair := range pairs {
			_, names := chainOf(t, pair)
			got += names
		}
		if strings.Contains(fmt.Sprint(warnings), "signed with SHA-1") {
			got += "signed with SHA-1"
		}
		if got != want && (err == nil || !strings.HasPrefix("error: "+err.Error(), want)) {
			t.Errorf("%s: got %q, %v; want %q", name, got, err, want)
		}
	}
}

func TestTrustStoreLayouts(t *testing.T) {
	pairs, _, err := layout(t, "chain.p12").keys()
	if err != nil {
		t.Fatal(err)
	}
	chain, _ := chainOf(t, pairs[0])
	for name, c := range map[string]struct{ trusts, message string }{
		"chain.p12":           {"leaf ", ""}, // Java does not trust the issuers of a key
		"chain.jks":           {"leaf ", ""},
		"ca-first.p12":        {"leaf intermediate root ", "negative serial number"},
		"negative-serial.pem": {"intermediate root ", "skipped block 1: x509: negative serial number"},
		"trusted.pem":         {"intermediate root ", ""},
		"root.der":            {"intermediate root ", ""},
		"rejected.pem":        {"", "trust settings reject"},
		"unmarked.p12":        {"", "keytool -importcert"},
	} {
		pool, warnings, err := layout(t, name).trusted()
		trusts := ""
		for _, certificate := range chain {
			if _, problem := certificate.Verify(x509.VerifyOptions{Roots: pool}); err == nil && problem == nil {
				trusts += certificate.Subject.CommonName + " "
			}
		}
		if trusts != c.trusts || !strings.Contains(fmt.Sprint(warnings, err), c.message) || c.message == "" && warnings != nil {
			t.Errorf("%s: trusts %q with %q, %v; want %q with %q", name, trusts, warnings, err, c.trusts, c.message)
		}
	}
}

// An independent encoder covers the algorithms and passwords that the layouts do not.
func TestPKCS12Encodings(t *testing.T) {
	pairs, _, err := layout(t, "leaf-last.pem").keys()
	if err != nil {
		t.Fatal(err)
	}
	for name, encoder := range map[string]*pkcs12.Encoder{
		"RC2": pkcs12.LegacyRC2, "3DES": pkcs12.LegacyDES, "AES": pkcs12.Modern2023, "PBMAC1": pkcs12.Modern2026, "none": pkcs12.Passwordless,
	} {
		for _, password := range []string{"", "gr\u00fc\u00dfe " + strings.Repeat("x", 70)} {
			if name == "none" && password != "" {
				continue
			}
			file, err := encoder.Encode(pairs[0].PrivateKey, pairs[0].Leaf, nil, password)
			if err != nil {
				t.Fatal(name, err)
			}
			if got, _, err := (store{bytes: file, password: password}).keys(); err != nil || !got[0].Leaf.Equal(pairs[0].Leaf) {
				t.Errorf("%s with password %q: %v", name, password, err)
			}
			if _, _, err := (store{bytes: file, password: "wrong"}).keys(); name != "none" && !strings.Contains(fmt.Sprint(err), "password is wrong") {
				t.Errorf("%s with a wrong password: %v", name, err)
			}
		}
	}
}

func TestStoreErrorsNameTheCause(t *testing.T) {
	p12, text := layout(t, "chain.p12").bytes, layout(t, "leaf-last.pem").bytes
	utf16 := []byte{0xFF, 0xFE}
	for _, c := range text {
		utf16 = append(utf16, c, 0)
	}
	for _, c := range []struct {
		file []byte
		want string
	}{
		{utf16, "<nil>"},
		{utf16[2:], "UTF-16 with a byte-order mark"},
		{append([]byte("friendlyName: \xE4\n"), text...), "<nil>"},
		{[]byte(strings.ReplaceAll(string(text), "\n", `\n`)), "<nil>"},
		{p12, "PASSWORD is not set"},
		{p12[:len(p12)/2], "truncated"},
		{text[:100], "END line is missing"},
		{[]byte("\xCE\xCE\xCE\xCE\x00"), "JCEKS"},
		{[]byte("0 <html>"), "not in PEM, PKCS12 or JKS format"},
	} {
		if _, _, err := (store{bytes: c.file, passwordConfig: "PASSWORD"}).keys(); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("got %v, want %q", err, c.want)
		}
	}
}

// handshake returns the server's result for a client with the given configuration.
func handshake(t *testing.T, k *Reloader, client *tls.Config) error {
	t.Helper()
	here, there := net.Pipe()
	defer here.Close()
	go func() {
		defer there.Close()
		client.InsecureSkipVerify = true
		_, _ = tls.Client(there, client).Read(make([]byte, 1))
	}()
	return tls.Server(here, k.Server()).HandshakeContext(t.Context())
}

const leafKeyStore = "ssl.keystore.location=testdata/layouts/leaf-last.pem"

func TestCipherSuitesRestrictTLS13(t *testing.T) {
	const suite12 = "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384"
	k, err := New(settingsFrom(leafKeyStore, "ssl.cipher.suites="+suite12), true)
	if err != nil {
		t.Fatal(err)
	}
	if err12, err13 := handshake(t, k, &tls.Config{}), handshake(t, k, &tls.Config{MinVersion: tls.VersionTLS13}); err12 != nil || err13 == nil {
		t.Errorf("with only a TLS 1.2 suite: TLS 1.2 got %v, TLS 1.3 got %v", err12, err13)
	}
	if _, err := New(settingsFrom(leafKeyStore, "ssl.cipher.suites=TLS_AES_256_GCM_SHA384"), true); !strings.Contains(fmt.Sprint(err), "cannot be enforced") {
		t.Errorf("got %v", err)
	}
	if k, err = New(settingsFrom(leafKeyStore, "ssl.cipher.suites=TLS_AES_128_GCM_SHA256"), true); err != nil {
		t.Fatal(err)
	}
	if k.Server().VerifyConnection(tls.ConnectionState{Version: tls.VersionTLS13, CipherSuite: tls.TLS_CHACHA20_POLY1305_SHA256}) == nil {
		t.Error("a TLS 1.3 suite that is not listed was accepted")
	}
}

func TestUnloadableTrustChangeSuspendsTheListener(t *testing.T) {
	next := filepath.Join(t.TempDir(), "next.pem")
	words := []string{"ssl.truststore.location=testdata/layouts/root.der", leafKeyStore}
	k, err := New(func(name string) string { return settingsFrom(words...)(name) }, true)
	if err != nil {
		t.Fatal(err)
	}
	words[0] = "ssl.truststore.location=" + next
	if _, err := k.Reload(); err == nil || handshake(t, k, &tls.Config{}) == nil {
		t.Errorf("the old trust store stays in use: %v", err)
	}
	if err := os.WriteFile(next, layout(t, "trusted.pem").bytes, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := k.Reload(); err != nil || handshake(t, k, &tls.Config{}) != nil {
		t.Errorf("the listener stays suspended: %v", err)
	}
}

func FuzzStore(f *testing.F) {
	for _, name := range []string{"rc2.p12", "trusted.pem", "root.der"} {
		file, err := os.ReadFile("testdata/layouts/" + name)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(file)
	}
	f.Fuzz(func(t *testing.T, file []byte) {
		if pairs, _, err := (store{bytes: file}).keys(); (err == nil) != (len(pairs) > 0) {
			t.Errorf("got %d keys and %v", len(pairs), err)
		}
	})
}
