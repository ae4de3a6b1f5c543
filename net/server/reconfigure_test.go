package server_test

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/core/config"
	"barnabas/net/brokertest"
	"barnabas/net/secure"
)

func newCA(t *testing.T) secure.SelfSigned {
	t.Helper()
	trial := secure.SelfSignedIn(t.TempDir())
	if _, err := trial.Ensure([]string{"127.0.0.1"}, time.Now()); err != nil {
		t.Fatal(err)
	}
	return trial
}

// clientTLS presents a certificate from one CA, and accepts only brokers signed by the other.
func clientTLS(t *testing.T, own, broker secure.SelfSigned) *tls.Config {
	t.Helper()
	k, err := secure.New(func(name string) string {
		return map[string]string{"ssl.keystore.location": own.KeyStoreFile, "ssl.truststore.location": broker.CAFile}[name]
	}, false)
	if err != nil {
		t.Fatal(err)
	}
	c := k.Client("127.0.0.1")
	c.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &c.Certificates[0], nil }
	return c
}

func newAdmin(t *testing.T, address string, options ...kgo.Opt) *kadm.Client {
	t.Helper()
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(address), kgo.RequestRetries(0))...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return kadm.NewClient(client)
}

func alter(ctx context.Context, admin *kadm.Client, name, value string) error {
	responses, err := admin.AlterBrokerConfigs(ctx, []kadm.AlterConfig{{Name: name, Value: &value}}, 1)
	if err != nil || responses[0].Err == nil {
		return err
	}
	return fmt.Errorf("%w: %s", responses[0].Err, responses[0].ErrMessage)
}

// pingAPIVersions sends an ApiVersions request and waits for the start of the response.
func pingAPIVersions(c net.Conn) error {
	defer c.Close()
	_ = c.SetDeadline(time.Now().Add(time.Minute))
	if _, err := c.Write([]byte{0, 0, 0, 10, 0, 18, 0, 0, 0, 0, 0, 1, 0, 0}); err != nil {
		return err
	}
	_, err := c.Read(make([]byte, 1))
	return err
}

// pingTLS dials as soon as the port is open.
func pingTLS(ctx context.Context, address string, settings *tls.Config) error {
	retry := time.Tick(200 * time.Microsecond)
	for {
		if c, err := net.Dial("tcp", address); err == nil {
			return pingAPIVersions(tls.Client(c, settings))
		}
		select {
		case <-retry:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func TestDynamicStoresHoldFromTheFirstConnection(t *testing.T) {
	old, next := newCA(t), newCA(t)
	free, err := net.Listen("tcp", "127.0.0.1:0") // the port must stay the same across the restart
	if err != nil {
		t.Fatal(err)
	}
	_ = free.Close()
	b := brokertest.Start(t, "listeners=SSL://"+free.Addr().String(), "ssl.client.auth=required",
		"ssl.keystore.location="+old.KeyStoreFile, "ssl.truststore.location="+old.CAFile)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	admin := newAdmin(t, b.Address(), kgo.DialTLSConfig(clientTLS(t, old, old)))
	const prefix = "listener.name.ssl."
	for name, want := range map[string]string{
		prefix + "ssl.keystore.location":              "no such file",
		prefix + "ssl.truststore.location":            "no such file",
		"listener.name.other.ssl.truststore.location": "no listener",
		prefix + "principal.builder.class":            "can't be loaded",
	} {
		if err := alter(ctx, admin, name, filepath.Join(t.TempDir(), "missing")); !errors.Is(err, kerr.InvalidConfig) || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", name, err, want)
		}
	}
	if err := errors.Join(alter(ctx, admin, prefix+"ssl.truststore.location", next.CAFile),
		alter(ctx, admin, prefix+"ssl.keystore.location", next.KeyStoreFile)); err != nil {
		t.Fatal(err)
	}
	address, trusted, revoked, stale := b.Address(), clientTLS(t, next, next), clientTLS(t, old, next), clientTLS(t, old, old)
	if err := pingTLS(ctx, address, trusted); err != nil {
		t.Errorf("new stores: %v", err)
	}
	if pingTLS(ctx, address, revoked) == nil {
		t.Error("a client of the removed CA is served")
	}
	b.Stop()
	early := make(chan error)
	go func() { early <- pingTLS(ctx, address, stale) }()
	b.Restart()
	if <-early == nil {
		t.Error("the static stores apply to a connection during the restart")
	}
	if err := pingTLS(ctx, address, trusted); err != nil {
		t.Errorf("after the restart: %v", err)
	}
}

func TestHostNamesAndListenerLimits(t *testing.T) {
	b := brokertest.Start(t, "max.connections.per.ip=0", "max.connections.per.ip.overrides=localhost:100")
	if err := alter(t.Context(), newAdmin(t, b.Address()), "listener.name.plaintext.max.connections", "0"); err != nil {
		t.Fatal(err)
	}
	if c, err := net.Dial("tcp", b.Address()); err == nil && pingAPIVersions(c) == nil {
		t.Error("a connection beyond the listener's limit is served")
	}
}

func TestMappingRulesOfOneListener(t *testing.T) {
	trial := newCA(t)
	b := brokertest.Start(t, "listeners=SSL://127.0.0.1:0", "ssl.client.auth=required", "ssl.keystore.location="+trial.KeyStoreFile,
		"ssl.truststore.location="+trial.CAFile, "listener.name.ssl.ssl.principal.mapping.rules=RULE:^.*$/intern/",
		"authorizer.class.name="+config.StandardAuthorizer, "super.users=User:intern")
	admin := newAdmin(t, b.Address(), kgo.DialTLSConfig(clientTLS(t, trial, trial)))
	if _, err := admin.CreateTopic(t.Context(), 1, 1, nil, "orders"); err != nil {
		t.Errorf("the mapped principal is not a super user: %v", err)
	}
}

func TestNodeCertificateCannotOwnAToken(t *testing.T) {
	ca := newCA(t)
	b := brokertest.Start(t, "listeners=SSL://127.0.0.1:0", "ssl.client.auth=required", "ssl.keystore.location="+ca.KeyStoreFile,
		"ssl.truststore.location="+ca.CAFile, "ssl.principal.mapping.rules=RULE:^CN=(.*)$/$1/U", "delegation.token.secret.key=key")
	admin := newAdmin(t, b.Address(), kgo.DialTLSConfig(clientTLS(t, ca, ca)))
	if _, err := admin.CreateDelegationToken(t.Context(), kadm.CreateDelegationToken{}); !errors.Is(err, kerr.DelegationTokenAuthorizationFailed) {
		t.Errorf("a token for the node: got %v", err)
	}
	if _, err := admin.CreateDelegationToken(t.Context(), kadm.CreateDelegationToken{Owner: &kadm.Principal{Type: "User", Name: "ann"}}); err != nil {
		t.Errorf("a token for another user: %v", err)
	}
}
