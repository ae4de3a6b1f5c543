package configs

import (
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/cli/clitest"
	"barnabas/cmd/internal/start"
	"barnabas/core/config"
	"barnabas/net/brokertest"
)

// TestConfigsAcceptDurationsWithUnits checks that every command that takes a config accepts
// durations such as 7d.
func TestConfigsAcceptDurationsWithUnits(t *testing.T) {
	for _, c := range []struct{ name, value, want string }{
		{"retention.ms", "7d", "604800000"},
		{"log.retention.hours", "7d", "168"},
		{"log.retention.hours", "90m", "90m"}, // not a whole number of hours: left for validation to reject
		{"retention.ms", "-1", "-1"},
		{"retention.ms", "-1h", "-1h"},
		{"log.dirs", "7d", "7d"},
	} {
		if got := cli.NormalizeConfigValue(c.name, c.value); got != c.want {
			t.Errorf("%s=%s: %s, want %s", c.name, c.value, got, c.want)
		}
	}
	for _, row := range config.Rows() {
		if row.Rule.Type == config.Duration && !strings.HasSuffix(row.Name, ".ms") {
			t.Errorf("%s is a time that settingValue does not know", row.Name)
		}
	}
	p := clitest.New(Command(start.ShowConfigCommand()))
	if p.Run(strings.Fields("config show --overrides --set log.retention.ms=7d")); !strings.Contains(p.Out.String(), " 604800000\n") {
		t.Errorf("config show: %s%s", p.Out.String(), p.Err.String())
	}
	created, err := ParseTopicConfigs([]string{"retention.ms=1h"})
	if err != nil || *created["retention.ms"] != "3600000" {
		t.Errorf("topic create: %v", err)
	}
	changed, err := (&AlterFlags{set: []string{"retention.ms=1h"}}).Parse(CheckTopicConfigName)
	if err != nil || fmt.Sprint(*changed[0].Value) != "3600000" {
		t.Errorf("alter: %v", err)
	}
}

// The check for removals asks every broker for its configs, and needs a confirmation if one fails.
func TestUnchangedRetentionNeedsNoCheckForRemovals(t *testing.T) {
	b := brokertest.Start(t)
	cl, err := kgo.NewClient(kgo.SeedBrokers(b.Address()))
	if err != nil {
		t.Fatal(err)
	}
	defer cl.Close()
	if _, err := kadm.NewClient(cl).CreateTopic(t.Context(), 1, 1, map[string]*string{"retention.ms": new("9000")}, "t"); err != nil {
		t.Fatal(err)
	}
	b.Fail("DescribeConfigs error=INVALID_REQUEST every=2") // the first request finds the differences
	p := clitest.New(Command(start.ShowConfigCommand()))
	p.Dial = cli.DialTCP
	code := p.Run(strings.Fields("config alter -t t --set retention.ms=9s --set flush.ms=5 -b " + b.Address()))
	if code != 0 || !strings.Contains(p.Out.String(), "set flush.ms") {
		t.Errorf("got exit code %d and %s%s, want a change of flush.ms", code, p.Out.String(), p.Err.String())
	}
}
