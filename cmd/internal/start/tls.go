package start

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"barnabas/cmd/internal/cli"
	"barnabas/core/config"
	"barnabas/core/event"
	"barnabas/net/secure"
	"barnabas/net/textfile"
)

// clientFileName is the client properties file that --tls writes to the working directory.
const clientFileName = "barnabas.client.properties"

// clientFileHeader is the first line of the generated client properties file. A file without it is
// never overwritten.
const clientFileHeader = "# Written by barnabas start --tls.\n"

// defaultListenAddress is where --tls listens without --listen.
const defaultListenAddress = "localhost:9092"

// scheme returns the listener prefix for the addresses of --listen.
func (f *startFlags) scheme() string {
	if f.tls {
		return string(config.SASLTLS) + "://"
	}
	return string(config.Plaintext) + "://"
}

// withTLS appends the configs that --tls implies.
func (f *startFlags) withTLS(pairs []config.Pair) ([]config.Pair, error) {
	const flag = "--tls"
	isGiven := func(names ...string) int {
		return slices.IndexFunc(pairs, func(p config.Pair) bool { return slices.Contains(names, p.Name) && p.Value != "" })
	}
	if len(f.listen) == 0 {
		address := defaultListenAddress
		for _, p := range pairs {
			switch {
			case p.Name != "listeners" || p.Value == "":
			case p.Origin.Name == defaultsEnv:
				_, address, _ = strings.Cut(p.Value, "://")
			default:
				return nil, cli.Usagef("--tls needs --listen HOST:PORT, because %v sets listeners with their own protocols; alternatively, drop --tls and use SASL_SSL://HOST:PORT there", p.Origin)
			}
		}
		pairs = append(pairs, listenPairs(flag, f.scheme()+address)...)
	}
	settings, _, err := config.Parse(pairs)
	if err != nil {
		return pairs, nil //nolint:nilerr // the caller parses the pairs again and reports the error
	}
	if isGiven("admin.password", "admin.password.file") < 0 {
		password, err := f.adminPassword(settings.DataDir())
		if err != nil {
			return nil, err
		}
		pairs = append(pairs, FlagPair(flag, "admin.password", password))
	}
	if isGiven("ssl.keystore.location", "ssl.keystore.key") < 0 {
		paths := secure.SelfSignedIn(AbsPath(settings.DataDir()))
		pairs = append(pairs, FlagPair(flag, "ssl.keystore.location", paths.KeyStoreFile))
		if isGiven("ssl.truststore.certificates") < 0 {
			pairs = append(pairs, FlagPair(flag, "ssl.truststore.location", paths.CAFile))
		}
	}
	return pairs, nil
}

// AdminPasswordFile is the file in the data directory that stores the admin password generated for
// --tls.
const AdminPasswordFile = "admin-password"

// adminPassword returns the stored admin password, or generates one. setUpTLS stores a generated
// password.
func (f *startFlags) adminPassword(dir string) (string, error) {
	saved, err := textfile.Read(filepath.Join(dir, AdminPasswordFile))
	switch {
	case err == nil && strings.TrimSpace(saved) != "":
		return strings.TrimSpace(saved), nil
	case err != nil && !errors.Is(err, os.ErrNotExist):
		return "", err
	case *f.generatedPassword == "":
		*f.generatedPassword = rand.Text()
	}
	return *f.generatedPassword, nil
}

// devTLS holds the certificate and password that --tls sets up. It is nil without --tls.
type devTLS struct {
	secure.SelfSigned
	hosts    []string // names in the generated certificate; empty if the config provides one
	password string   // admin password
}

// setUpTLS stores the admin password and, unless the config provides a certificate, generates one.
func (f *startFlags) setUpTLS(settings *config.Settings, log *logger) (*devTLS, error) {
	if !f.tls {
		return nil, nil
	}
	t := &devTLS{SelfSigned: secure.SelfSignedIn(AbsPath(settings.DataDir())), password: settings.AdminPassword()}
	if *f.generatedPassword != "" && t.password == *f.generatedPassword {
		if err := secure.WriteSecret(filepath.Join(settings.DataDir(), AdminPasswordFile), []byte(t.password+"\n")); err != nil {
			return nil, fmt.Errorf("could not store the admin password: %w", err)
		}
	}
	if settings.String("ssl.keystore.location") != t.KeyStoreFile {
		return t, nil
	}
	t.hosts = certificateHosts(settings)
	return t, t.ensureCertificate(log)
}

func (t *devTLS) ensureCertificate(log *logger) error {
	validity, err := t.Ensure(t.hosts, time.Now())
	if validity > 0 {
		event.ProcessCertificateGenerated.Logf(log.events,
			"generated a development certificate for %s, valid for %d days", t.hosts[0], int(validity/(24*time.Hour)))
	}
	return err
}

// renewInterval is how often the certificate's expiry is checked. The broker reloads a renewed one
// automatically.
const renewInterval = time.Hour

// startRenewal renews the generated certificate before it expires, until the returned function is
// called.
func (t *devTLS) startRenewal(log *logger) (end func()) {
	if t == nil || len(t.hosts) == 0 {
		return func() {}
	}
	ticker, ended := time.NewTicker(renewInterval), make(chan struct{})
	go func() {
		for {
			select {
			case <-ticker.C:
				if err := t.ensureCertificate(log); err != nil {
					event.ProcessCertificateNotRenewed.Logf(log.events, "%v", err)
				}
			case <-ended:
				return
			}
		}
	}()
	return func() {
		ticker.Stop()
		close(ended)
	}
}

// certificateHosts returns the names and addresses by which clients may reach the broker.
func certificateHosts(settings *config.Settings) []string {
	hosts := []string{"localhost", "127.0.0.1", "::1"}
	add := func(host string) {
		if host != "" && !slices.Contains(hosts, host) {
			hosts = append(hosts, host)
		}
	}
	if name, err := os.Hostname(); err == nil && !strings.ContainsAny(name, " _") {
		add(name)
	}
	for _, l := range settings.Listeners() {
		for _, address := range []string{l.Address, l.Advertised} {
			host, _, _ := net.SplitHostPort(address)
			if ip := net.ParseIP(host); address == "" || host != "" && (ip == nil || !ip.IsUnspecified()) {
				add(host)
				continue
			}
			interfaces, _ := net.InterfaceAddrs()
			for _, a := range interfaces {
				if n, ok := a.(*net.IPNet); ok && !n.IP.IsLinkLocalUnicast() {
					add(n.IP.String())
				}
			}
		}
	}
	return hosts
}

// writeClientFile writes the client properties file. A failure is only a warning.
func (t *devTLS) writeClientFile(log *logger, addresses []string) {
	if t == nil {
		return
	}
	var caPEM []byte
	var err error
	if len(t.hosts) > 0 {
		caPEM, err = textfile.ReadBytes(t.CAFile, textfile.MaxBytes)
	}
	if err == nil {
		err = replaceClientFile(clientFileName, t.clientProperties(addresses, string(caPEM)))
	}
	if err != nil {
		event.ProcessClientPropertiesNotWritten.Logf(log.summary, "could not write the client properties: %v", err)
		return
	}
	event.ProcessClientPropertiesWritten.Logf(log.summary,
		"user %s: client properties are in %s; add --command-config %s", config.Administrator, clientFileName, clientFileName)
}

// replaceClientFile writes the file, unless one exists that an earlier start did not write.
func replaceClientFile(path, text string) error {
	old, err := textfile.ReadBytes(path, textfile.MaxBytes)
	switch {
	case err == nil && !bytes.HasPrefix(old, []byte(clientFileHeader)):
		return fmt.Errorf("%s exists and was not written by barnabas start; move it", path)
	case err != nil && !errors.Is(err, os.ErrNotExist):
		return err
	}
	return secure.WriteSecret(path, []byte(text))
}

// clientProperties returns the properties for Java clients and this program. librdkafka rejects
// Java's config names, so its equivalents are in comments. Without caPEM, clients use the system's
// CAs.
func (t *devTLS) clientProperties(addresses []string, caPEM string) string {
	login := config.Login{Mechanism: "SCRAM-SHA-256", User: config.Administrator, Password: t.password}
	both := []string{
		"bootstrap.servers=" + strings.Join(addresses, ","), "security.protocol=" + string(config.SASLTLS), "sasl.mechanism=" + login.Mechanism,
	}
	librdkafka := append(slices.Clone(both), "sasl.username="+login.User, "sasl.password="+login.Password)
	java := append(both, "sasl.jaas.config="+cli.EscapeProperty(login.JAAS()))
	if caPEM != "" {
		librdkafka = append(librdkafka, "ssl.ca.location="+filepath.ToSlash(t.CAFile))
		java = append(java, "ssl.truststore.type=PEM", "ssl.truststore.certificates="+cli.EscapeProperty(strings.TrimSpace(caPEM)))
	}
	return clientFileHeader + "#\n# Clients based on librdkafka, such as kcat and those for Python and .NET, need these lines instead:\n#\n#   " +
		strings.Join(librdkafka, "\n#   ") + "\n\n" + strings.Join(java, "\n") + "\n"
}

// tlsFiles returns the files that setUpTLS may write.
func (f *startFlags) tlsFiles(settings *config.Settings) []string {
	if !f.tls {
		return nil
	}
	dir := settings.DataDir()
	return append(secure.SelfSignedIn(dir).Files(), filepath.Join(dir, AdminPasswordFile))
}
