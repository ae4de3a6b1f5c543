//go:build e2e

package e2e

import (
	"errors"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// TestRealBrokerSettings alters a dynamic broker config with kadm and with barnabas config alter.
// The change must take effect at once, survive a restart, and be undone by --unset.
func TestRealBrokerSettings(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	b := startBroker(t, dir, "--set", "max.connections.per.ip=50", "--set", "node.id=1")
	admin := kadm.NewClient(newClient(t, b))
	const name = "max.connections.per.ip"
	alter := func(op kadm.IncrementalOp, setting, value string, brokers ...int32) error {
		t.Helper()
		response, err := admin.AlterBrokerConfigs(testContext(t), []kadm.AlterConfig{{Op: op, Name: setting, Value: &value}}, brokers...)
		if err != nil || len(response) != 1 {
			t.Fatalf("%s: %+v, %v", setting, response, err)
		}
		if response[0].Err != nil && !strings.Contains(response[0].ErrMessage, setting) {
			t.Errorf("%s: the message is %q", setting, response[0].ErrMessage)
		}
		return response[0].Err
	}
	shown := func(want string) {
		t.Helper()
		request := kmsg.NewPtrDescribeConfigsRequest()
		request.Resources = []kmsg.DescribeConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: "1"}}
		request.IncludeSynonyms = true
		for _, c := range dialRaw(t, b).roundTrip(4, request).(*kmsg.DescribeConfigsResponse).Resources[0].Configs {
			if c.Name != name && c.Name != "node.id" {
				continue
			}
			got := *c.Value + " " + c.Source.String()
			for _, s := range c.ConfigSynonyms {
				got += " " + *s.Value
			}
			if c.ReadOnly {
				got += " fixed"
			}
			if c.Name == "node.id" && got != "1 STATIC_BROKER_CONFIG 1 1 fixed" || c.Name == name && got != want {
				t.Errorf("%s is %s, want %s", c.Name, got, want)
			}
		}
	}
	// rejects reports whether the broker closes any of 20 connections. Accepted connections stay
	// silent, since no request is sent.
	rejects := func() bool {
		var open []net.Conn
		for range 20 {
			conn, err := net.Dial("tcp", b.address())
			must(t, err)
			defer conn.Close()
			open = append(open, conn)
		}
		for _, conn := range open {
			_ = conn.SetReadDeadline(time.Now().Add(50 * time.Millisecond))
			if _, err := conn.Read(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) {
				return true
			}
		}
		return false
	}

	shown("50 STATIC_BROKER_CONFIG 50 2147483647")
	must(t, alter(kadm.SetConfig, name, "30"))
	shown("30 DYNAMIC_DEFAULT_BROKER_CONFIG 30 50 2147483647")
	must(t, alter(kadm.SetConfig, name, "9", 1))
	shown("9 DYNAMIC_BROKER_CONFIG 9 30 50 2147483647")
	if !rejects() {
		t.Error("the new max.connections.per.ip is not enforced")
	}
	b.stop(t)
	b = startBroker(t, dir, "--set", "max.connections.per.ip=50", "--set", "node.id=1", "--listen", b.address())
	if !rejects() {
		t.Error("max.connections.per.ip is not enforced after a restart")
	}
	requireCLI(t, exitOK, "", "config", "alter", "-b", b.address(), "--broker", "1", "--unset", name)
	shown("30 DYNAMIC_DEFAULT_BROKER_CONFIG 30 50 2147483647")

	for setting, value := range map[string]string{"node.id": "7", "durability": "fsync"} {
		if err := alter(kadm.SetConfig, setting, value, 1); !errors.Is(err, kerr.InvalidRequest) {
			t.Errorf("%s: %v", setting, err)
		}
	}
	for setting, value := range map[string]string{name: "many", "max.connections.per.ip.overrides": "1.2.3.4", "max.conections": "1"} {
		if err := alter(kadm.SetConfig, setting, value, 1); !errors.Is(err, kerr.InvalidConfig) {
			t.Errorf("%s: %v", setting, err)
		}
	}
}
