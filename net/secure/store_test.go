package secure

import (
	"crypto/x509"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// settingsFrom parses "name=value" words.
func settingsFrom(words ...string) Settings {
	return func(name string) string {
		for _, w := range words {
			if n, value, _ := strings.Cut(w, "="); n == name {
				return value
			}
		}
		return ""
	}
}

// keytool created the stores in testdata; see testdata/make. There is a JKS and a PKCS12 pair of
// key store and trust store.
func TestStoresOfJava(t *testing.T) {
	for _, name := range []string{"server.jks", "server.p12"} {
		for _, c := range []struct{ given, want string }{
			{"ssl.keystore.password=changeit ssl.truststore.password=changeit", ""},
			{"ssl.keystore.password=wrong1 ssl.truststore.password=changeit", "ssl.keystore.location=testdata/" + name},
			{"ssl.keystore.password=changeit ssl.truststore.password=wrong1", "ssl.truststore.location=testdata/trust-" + name},
		} {
			// The type is deliberately wrong: the format is detected from the content.
			words := append(strings.Fields(c.given), "ssl.keystore.type=PEM", "ssl.client.auth=required",
				"ssl.keystore.location=testdata/"+name, "ssl.truststore.location=testdata/trust-"+name)
			k, err := New(settingsFrom(words...), true)
			if c.want != "" {
				if err == nil || !strings.HasPrefix(err.Error(), c.want) || strings.Contains(err.Error(), "wrong1") {
					t.Errorf("%s, %s: %v", name, c.given, err)
				}
				continue
			}
			if err != nil {
				t.Fatal(name, err)
			}
			leaf := k.current.Load().keys[0].Leaf
			if got := Subject(leaf); got != "CN=broker1.example.com,OU=Kafka,O=Example\\, Inc.,C=DE" {
				t.Errorf("subject of %s: got %s", name, got)
			}
			if err := k.Covers("broker1.example.com"); err != nil {
				t.Error(err)
			}
			if err := k.Covers("broker2.example.com"); err == nil {
				t.Errorf("%s covers another host", name)
			}
			if err := k.current.Load().verify([]*x509.Certificate{leaf}, "broker1.example.com"); err != nil {
				t.Errorf("%s is not trusted by its own trust store: %v", name, err)
			}
		}
	}
}

// As in Kafka, configs can hold PEM inline, even on a single line.
func TestPEMWithinSettings(t *testing.T) {
	trial := SelfSignedIn(t.TempDir())
	if _, err := trial.Ensure([]string{"localhost"}, time.Now()); err != nil {
		t.Fatal(err)
	}
	both, authority := read(t, trial.KeyStoreFile), read(t, trial.CAFile)
	at := strings.Index(both, "-----BEGIN CERTIFICATE")
	key, chain := both[:at], both[at:]
	for _, lines := range []string{"\n", " "} {
		text := func(s string) string { return strings.ReplaceAll(s, "\n", lines) }
		k, err := New(settingsFrom("ssl.keystore.key="+text(key), "ssl.keystore.certificate.chain="+text(chain), "ssl.truststore.certificates="+text(authority)), true)
		if err != nil {
			t.Fatal(err)
		}
		if err := k.Covers("localhost"); err != nil {
			t.Error(err)
		}
	}
}

func TestKeyStoreDirectoryIsReloaded(t *testing.T) {
	dir := t.TempDir()
	issue := func(host string) (key, chain string) {
		trial := SelfSignedIn(t.TempDir())
		if _, err := trial.Ensure([]string{host}, time.Now()); err != nil {
			t.Fatal(err)
		}
		both := read(t, trial.KeyStoreFile)
		at := strings.Index(both, "-----BEGIN CERTIFICATE")
		return both[:at], both[at:]
	}
	replace := func(name, text string) {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	settings := settingsFrom("ssl.keystore.location=" + dir)
	key, chain := issue("old.example")
	replace("tls.key", key)
	if _, err := New(settings, true); err == nil || !strings.Contains(err.Error(), "tls.crt") {
		t.Errorf("without tls.crt: got %v, want an error that names it", err)
	}
	replace("tls.crt", chain)
	k, err := New(settings, true)
	if err != nil {
		t.Fatal(err)
	}
	key, chain = issue("new.example")
	replace("tls.key", key)
	if _, err := k.Reload(); err == nil || k.Covers("old.example") != nil {
		t.Errorf("after half a renewal: got %v, want an error and the old certificate", err)
	}
	replace("tls.crt", chain)
	if _, err := k.Reload(); err != nil || k.Covers("new.example") != nil {
		t.Errorf("after the renewal: got %v, want the new certificate", err)
	}
}

// OpenSSL encrypted the keys in testdata/locked.pem with "changeit" and various schemes. Each is
// followed by its certificate.
func TestKeysWithAPassword(t *testing.T) {
	all := strings.SplitAfter(read(t, "testdata/locked.pem"), "-----END CERTIFICATE-----\n")
	if len(all) != 6 || all[5] != "" {
		t.Fatalf("%d keys", len(all)-1)
	}
	for i, text := range all[:5] {
		path := filepath.Join(t.TempDir(), "key.pem")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		for password, want := range map[string]string{"changeit": "", "change1t": "the password is wrong", "": "ssl.key.password is not set"} {
			_, err := New(settingsFrom("ssl.keystore.location="+path, "ssl.key.password="+password), true)
			if want == "" && err != nil || want != "" && (err == nil || !strings.Contains(err.Error(), want)) {
				t.Errorf("key %d with %q: %v, want %q", i, password, err, want)
			}
		}
	}
	if _, err := New(settingsFrom("ssl.keystore.location=testdata/server.jks", "ssl.keystore.password=changeit", "ssl.truststore.location=testdata/trust-server.jks"), true); err != nil {
		t.Errorf("a trust store without its password: %v", err)
	}
}

func read(t *testing.T, path string) string {
	t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

// A listener is not opened without a certificate, or with client authentication but no trust store.
func TestWhatIsMissingIsNamed(t *testing.T) {
	trial := SelfSignedIn(t.TempDir())
	if _, err := trial.Ensure([]string{"localhost"}, time.Now()); err != nil {
		t.Fatal(err)
	}
	own := "ssl.keystore.location=" + trial.KeyStoreFile
	for _, c := range []struct{ given, want string }{
		{"", "no certificate is configured"},
		{"ssl.keystore.location=" + filepath.Join(t.TempDir(), "none"), "no such file"},
		{"ssl.keystore.location=" + trial.CAFile, "it contains no private key"},
		{own + " ssl.client.auth=required", "ssl.client.auth=required requires ssl.truststore.location"},
		{own + " ssl.client.auth=requested", "ssl.client.auth=requested requires ssl.truststore.location"},
		{own + " ssl.enabled.protocols=SSLv3", `"SSLv3"; want TLSv1.2`},
		{own + " ssl.cipher.suites=TLS_RSA_WITH_RC4_128_SHA", "has no secure suite"},
	} {
		if _, err := New(settingsFrom(strings.Fields(c.given)...), true); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %s", c.given, err, c.want)
		}
	}
}

// A key and its certificate are replaced one after the other. The inconsistent state in between is
// not used.
func TestRenewal(t *testing.T) {
	old, next := SelfSignedIn(t.TempDir()), SelfSignedIn(t.TempDir())
	for _, trial := range []SelfSigned{old, next} {
		if _, err := trial.Ensure([]string{"localhost"}, time.Now()); err != nil {
			t.Fatal(err)
		}
	}
	k, err := New(settingsFrom("ssl.keystore.location="+old.KeyStoreFile), true)
	if err != nil {
		t.Fatal(err)
	}
	first := k.Server().Certificates[0].Leaf.SerialNumber
	write := func(text string) {
		if err := os.WriteFile(old.KeyStoreFile, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	before, after := read(t, old.KeyStoreFile), read(t, next.KeyStoreFile)
	at := strings.Index(before, "-----BEGIN CERTIFICATE")
	write(before[:at] + after[strings.Index(after, "-----BEGIN CERTIFICATE"):]) // the old key with the new certificate
	if changed, err := k.Reload(); changed || err == nil || k.Server().Certificates[0].Leaf.SerialNumber.Cmp(first) != 0 {
		t.Errorf("a key of another certificate: changed %t, %v", changed, err)
	}
	write(after)
	if changed, err := k.Reload(); !changed || err != nil || k.Server().Certificates[0].Leaf.SerialNumber.Cmp(first) == 0 {
		t.Errorf("the new pair: changed %t, %v", changed, err)
	}
	if changed, err := k.Reload(); changed || err != nil {
		t.Errorf("nothing new: changed %t, %v", changed, err)
	}
}

// The self-signed certificate is renewed by the same CA when it nears expiry or lacks a host, so
// clients are unaffected.
func TestSelfSignedCertificateIsRenewedByTheSameCA(t *testing.T) {
	trial, now := SelfSignedIn(filepath.Join(t.TempDir(), "data")), time.Now()
	for _, c := range []struct {
		days  time.Duration
		hosts string
		made  bool
	}{{0, "localhost", true}, {0, "localhost", false}, {59, "localhost", false}, {61, "localhost", true}, {61, "localhost 10.0.0.1", true}, {62, "10.0.0.1", false}} {
		authority := ""
		if c.days > 0 {
			authority = read(t, trial.CAFile)
		}
		made, err := trial.Ensure(strings.Fields(c.hosts), now.Add(c.days*24*time.Hour))
		if err != nil || (made > 0) != c.made {
			t.Errorf("after %d days, for %s: created for %v, %v", c.days, c.hosts, made, err)
		}
		if authority != "" && authority != read(t, trial.CAFile) {
			t.Error("the CA has changed")
		}
	}
	files, err := os.ReadDir(filepath.Dir(trial.KeyStoreFile))
	if err != nil || len(files) != 3 {
		t.Errorf("%v, %v", files, err)
	}
	for _, f := range files {
		if info, err := f.Info(); err != nil || info.Mode().Perm() != 0o600 {
			t.Errorf("%s: %v, %v", f.Name(), info.Mode(), err)
		}
	}
}
