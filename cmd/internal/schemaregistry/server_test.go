package schemaregistry

import (
	"net"
	"strings"
	"testing"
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
