package schemaregistry

import (
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
)

func TestExposure(t *testing.T) {
	for _, c := range []struct {
		ip                    net.IP
		authenticates, hasTLS bool
		want                  string
	}{
		{net.IPv6loopback, false, false, ""},
		{net.IPv6loopback, true, false, ""},
		{net.IPv4zero, false, true, "without authentication"},
		{net.IPv4zero, true, false, "exposes the Kafka credentials"},
		{net.IPv4zero, true, true, ""},
	} {
		got := exposure(&net.TCPAddr{IP: c.ip}, c.authenticates, c.hasTLS)
		if !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestRegistryOfATLSClusterNeedsTLS(t *testing.T) {
	const login = `sasl.mechanism=SCRAM-SHA-256
sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username="u" password="p";
security.protocol=`
	for _, c := range []struct {
		protocol              string
		ip                    net.IP
		allowsPlainHTTP, want bool
	}{
		{"SASL_SSL", net.IPv4zero, false, true},
		{"SASL_SSL", net.IPv4zero, true, false},
		{"SASL_SSL", net.IPv6loopback, false, false},
		{"SASL_PLAINTEXT", net.IPv4zero, false, false},
	} {
		file := filepath.Join(t.TempDir(), "client.properties")
		if err := os.WriteFile(file, []byte(login+c.protocol), 0o600); err != nil {
			t.Fatal(err)
		}
		cluster, err := client.NewClusterFlags(new(cli.Program), []string{"localhost:1"}, file)
		if err != nil {
			t.Fatal(err)
		}
		o := Options{Cluster: cluster, AllowsPlainHTTP: c.allowsPlainHTTP}
		if got := o.dropsTLS(&net.TCPAddr{IP: c.ip}); got != c.want {
			t.Errorf("%+v: got %t", c, got)
		}
	}
}
