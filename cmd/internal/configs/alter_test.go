package configs

import (
	"fmt"
	"strings"
	"testing"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/cli/clitest"
	"barnabas/cmd/internal/start"
	"barnabas/core/config"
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
