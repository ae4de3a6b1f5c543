package main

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

	"barnabas/core/config"
	"barnabas/net/secure"
	"barnabas/net/textfile"
)

// clientFile is what start --tls writes for clients, in the folder where it was called.
const clientFile = "barnabas.client.properties"

// clientFileBegins is its first line. A file that begins otherwise is somebody else's, and stays.
const clientFileBegins = "# Written by barnabas start --tls.\n"

// defaultListenAddress is where --tls listens without --listen.
const defaultListenAddress = "localhost:9092"

// scheme is what stands before the addresses of --listen.
func (f *startFlags) scheme() string {
	if f.tls {
		return string(config.SASLTLS) + "://"
	}
	return string(config.Plaintext) + "://"
}

// withTLS adds what --tls says.
func (f *startFlags) withTLS(pairs []config.Pair) ([]config.Pair, error) {
	const flag = "--tls"
	isGiven := func(names ...string) int {
		return slices.IndexFunc(pairs, func(p config.Pair) bool { return slices.Contains(names, p.Name) && p.Value != "" })
	}
	if i := isGiven("listeners"); len(f.listen) == 0 && i >= 0 {
		return nil, usagef("--tls goes with --listen HOST:PORT: %v names listeners, and says itself what each speaks: SASL_SSL://HOST:PORT has TLS and users", pairs[i].Origin)
	}
	if len(f.listen) == 0 {
		pairs = append(pairs, listenPairs(flag, f.scheme()+defaultListenAddress)...)
	}
	whole, _, err := config.Parse(pairs)
	if err != nil {
		return pairs, nil //nolint:nilerr // who reads the pairs next finds the same, and tells
	}
	if isGiven("admin.password", "admin.password.file") < 0 {
		password, err := f.password(whole.Folder())
		if err != nil {
			return nil, err
		}
		pairs = append(pairs, flagPair(flag, "admin.password", password))
	}
	if isGiven("ssl.keystore.location", "ssl.keystore.key") < 0 {
		made := secure.TrialIn(absolute(whole.Folder()))
		pairs = append(pairs, flagPair(flag, "ssl.keystore.location", made.Keys))
		if isGiven("ssl.truststore.certificates") < 0 {
			pairs = append(pairs, flagPair(flag, "ssl.truststore.location", made.Authority))
		}
	}
	return pairs, nil
}

// passwordFile has the administrator's password that start --tls made up. It stands in the data folder.
const passwordFile = "admin-password"

// password returns the administrator's password of earlier starts, or makes one up. It is kept when the broker starts.
func (f *startFlags) password(folder string) (string, error) {
	kept, err := textfile.Read(filepath.Join(folder, passwordFile))
	switch {
	case err == nil && strings.TrimSpace(kept) != "":
		return strings.TrimSpace(kept), nil
	case err != nil && !errors.Is(err, os.ErrNotExist):
		return "", err
	case *f.made == "":
		*f.made = rand.Text()
	}
	return *f.made, nil
}

// trialTLS is what a start with --tls has made; nil: it is one without.
type trialTLS struct {
	secure.Trial
	hosts    []string // that the certificate is for; none: the settings name another certificate
	password string   // the administrator's
}

// trial makes what --tls needs: a certificate, unless the settings have one, and a password.
func (f *startFlags) trial(settings *config.Settings, log *logbook) (*trialTLS, error) {
	if !f.tls {
		return nil, nil
	}
	t := &trialTLS{Trial: secure.TrialIn(absolute(settings.Folder())), password: settings.AdminPassword()}
	if *f.made != "" && t.password == *f.made {
		if err := secure.WriteSecret(filepath.Join(settings.Folder(), passwordFile), []byte(t.password+"\n")); err != nil {
			return nil, fmt.Errorf("could not keep the administrator's password: %w", err)
		}
	}
	if settings.String("ssl.keystore.location") != t.Keys {
		return t, nil
	}
	t.hosts = hostsOf(settings)
	return t, t.ensure(log)
}

func (t *trialTLS) ensure(log *logbook) error {
	made, err := t.Ensure(t.hosts, time.Now())
	if made > 0 {
		log.happened(fmt.Sprintf("made a certificate for %s, for trying things out: %d days", t.hosts[0], made/(24*time.Hour)))
	}
	return err
}

// renewEvery is how often it is looked whether the certificate runs out. The broker reads a new one by itself.
const renewEvery = time.Hour

// renew has the certificate made anew in time, until the returned function is called.
func (t *trialTLS) renew(log *logbook) (end func()) {
	if t == nil || len(t.hosts) == 0 {
		return func() {}
	}
	ticker, ended := time.NewTicker(renewEvery), make(chan struct{})
	go func() {
		for {
			select {
			case <-ticker.C:
				if err := t.ensure(log); err != nil {
					log.happened(err.Error())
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

// hostsOf returns the names and addresses by which clients may reach the broker.
func hostsOf(settings *config.Settings) []string {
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

// tellClients writes the file that a client takes.
func (t *trialTLS) tellClients(log *logbook, addresses []string) {
	if t == nil {
		return
	}
	var authority []byte
	var err error
	if len(t.hosts) > 0 {
		authority, err = os.ReadFile(t.Authority)
	}
	if err == nil {
		err = keepClientFile(clientFile, t.clientProperties(addresses, string(authority)))
	}
	if err != nil {
		log.warn(fmt.Sprintf("clients are not told how to connect: %v", err))
		return
	}
	log.say(fmt.Sprintf("user %s: %s has what a client needs; add --command-config %s", config.Administrator, clientFile, clientFile))
}

// keepClientFile replaces the file of an earlier start, and nobody else's.
func keepClientFile(path, text string) error {
	old, err := os.ReadFile(path)
	switch {
	case err == nil && !bytes.HasPrefix(old, []byte(clientFileBegins)):
		return fmt.Errorf("%s was not written by an earlier start: move it away", path)
	case err != nil && !errors.Is(err, os.ErrNotExist):
		return err
	}
	return secure.WriteSecret(path, []byte(text))
}

// clientProperties is the text for Java's clients and this command. Those on librdkafka refuse Java's names, so theirs stand in comments. Without
// an authority, clients go by those that their system knows.
func (t *trialTLS) clientProperties(addresses []string, authority string) string {
	login := config.Login{Mechanism: "SCRAM-SHA-256", User: config.Administrator, Password: t.password}
	both := []string{
		"bootstrap.servers=" + strings.Join(addresses, ","), "security.protocol=" + string(config.SASLTLS), "sasl.mechanism=" + login.Mechanism,
	}
	theirs := append(slices.Clone(both), "sasl.username="+login.User, "sasl.password="+login.Password)
	ours := append(both, "sasl.jaas.config="+propertyValue(login.JAAS()))
	if authority != "" {
		theirs = append(theirs, "ssl.ca.location="+filepath.ToSlash(t.Authority))
		ours = append(ours, "ssl.truststore.type=PEM", "ssl.truststore.certificates="+propertyValue(strings.TrimSpace(authority)))
	}
	return clientFileBegins + "#\n# Clients on librdkafka, such as kcat and those for Python and .NET, take these lines instead:\n#\n#   " +
		strings.Join(theirs, "\n#   ") + "\n\n" + strings.Join(ours, "\n") + "\n"
}
