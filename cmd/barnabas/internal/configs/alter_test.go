package main

import (
	"fmt"
	"strings"
	"testing"

	"barnabas/core/config"
)

// TestSettingsTakeTimesAsPeopleWriteThem in every place that takes a setting.
func TestSettingsTakeTimesAsPeopleWriteThem(t *testing.T) {
	for _, c := range []struct{ name, value, want string }{
		{"retention.ms", "7d", "604800000"},
		{"log.retention.hours", "7d", "168"},
		{"log.retention.hours", "90m", "90m"}, // not whole: refused as it was written
		{"retention.ms", "-1", "-1"},
		{"retention.ms", "-1h", "-1h"},
		{"log.dirs", "7d", "7d"},
	} {
		if got := settingValue(c.name, c.value); got != c.want {
			t.Errorf("%s=%s: %s, want %s", c.name, c.value, got, c.want)
		}
	}
	for _, row := range config.Rows() {
		if row.Rule.Type == config.Duration && !strings.HasSuffix(row.Name, ".ms") {
			t.Errorf("%s is a time that settingValue does not know", row.Name)
		}
	}
	p := newHarness(configCommand(configShowCommand()))
	if p.guarded(strings.Fields("config show --given --set log.retention.ms=7d")); !strings.Contains(p.out.String(), " 604800000\n") {
		t.Errorf("config show: %s%s", p.out.String(), p.talk.String())
	}
	created, err := topicSettings([]string{"retention.ms=1h"})
	if err != nil || *created["retention.ms"] != "3600000" {
		t.Errorf("topic create: %v", err)
	}
	changed, err := (&configChange{set: []string{"retention.ms=1h"}}).alterations(knownTopicSetting)
	if err != nil || fmt.Sprint(*changed[0].Value) != "3600000" {
		t.Errorf("alter: %v", err)
	}
}
