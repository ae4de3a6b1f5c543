package api_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
)

func TestDescribeConfigsVerdictsInEveryVersion(t *testing.T) {
	r := newScriptedHarness(t)
	for _, c := range []struct {
		kind int8
		name string
		want protocol.Error
	}{
		{metadata.ResourceTopic, "led", protocol.ErrNone},
		{metadata.ResourceTopic, "followed", protocol.ErrNone},
		{metadata.ResourceTopic, "nothing", protocol.ErrUnknownTopicOrPartition},
		{metadata.ResourceBroker, "1", protocol.ErrNone},
		{metadata.ResourceBroker, "", protocol.ErrNone},
		{metadata.ResourceBroker, "2", protocol.ErrInvalidRequest},
		{metadata.ResourceBroker, "x", protocol.ErrInvalidRequest},
		{metadata.ResourceBrokerLogger, "1", protocol.ErrNone},
		{metadata.ResourceBrokerLogger, "2", protocol.ErrInvalidRequest},
		{metadata.ResourceBrokerLogger, "", protocol.ErrInvalidRequest},
		{metadata.ResourceClientMetrics, "m", protocol.ErrNone},
		{metadata.ResourceClientMetrics, "", protocol.ErrInvalidRequest},
		{metadata.ResourceGroup, "g", protocol.ErrNone},
		{metadata.ResourceGroup, "", protocol.ErrInvalidRequest},
		{99, "1", protocol.ErrInvalidRequest},
	} {
		r.checkEveryVersion(fmt.Sprint(c.kind, c.name), protocol.KeyDescribeConfigs, 1, c.want, func(int16) protocol.Message {
			return protocoltest.DescribeConfigs(c.kind, c.name)
		})
	}
}

// DescribeConfigs returns values, sources, types, synonyms and documentation.
func TestDescribeConfigs(t *testing.T) {
	r := newScriptedHarness(t, "log.retention.hours", "1", "num.partitions", "5")
	r.publish(topic("own", 1, []int32{1}, []int32{1}, "retention.ms", "77")...)
	row := func(kind int8, name, key string, version int16, synonyms, documented bool) string {
		m := protocoltest.DescribeConfigs(kind, name, key)
		m.IncludeSynonyms, m.IncludeDocumentation = synonyms, documented
		all := r.request(m, version).(*protocol.DescribeConfigsResponse).Results[0].Configs
		if len(all) != 1 || all[0].Name != key {
			return fmt.Sprint(len(all), " settings")
		}
		c := all[0]
		value := c.Value.Value
		if !c.Value.Valid {
			value = "null"
		}
		text := fmt.Sprintf("%s from %d type %d fixed %t", value, c.ConfigSource, c.ConfigType, c.ReadOnly)
		for _, s := range c.Synonyms {
			text += fmt.Sprintf(" %s=%s from %d", s.Name, s.Value.Value, s.Source)
		}
		if c.Documentation.Value != "" {
			text += ": " + c.Documentation.Value
		}
		return text
	}
	const aTopic, aBroker = metadata.ResourceTopic, metadata.ResourceBroker
	for _, c := range []struct{ got, want string }{
		{row(aTopic, "own", "retention.ms", 4, true, false), "77 from 1 type 5 fixed false retention.ms=77 from 1 log.retention.hours=1 from 4 log.retention.hours=168 from 5"},
		{row(aTopic, "own", "retention.ms", 4, false, false), "77 from 1 type 5 fixed false"},
		{row(aTopic, "led", "retention.ms", 3, false, false), "3600000 from 4 type 5 fixed false"},
		{row(aTopic, "led", "cleanup.policy", 3, false, false), "delete from 5 type 7 fixed false"},
		{row(aTopic, "led", "preallocate", 1, false, false), "false from 5 type 0 fixed false"}, // types were added in version 3
		{row(aTopic, "led", "min.cleanable.dirty.ratio", 4, false, false), "0.5 from 5 type 6 fixed false"},
		{row(aTopic, "led", "num.partitions", 4, false, false), "0 settings"},
		{row(aBroker, "1", "num.partitions", 4, true, true), "5 from 4 type 3 fixed true num.partitions=5 from 4 num.partitions=1 from 5: " +
			"default partition count of a new topic"},
		{row(aBroker, "1", "log.retention.ms", 4, true, false), "null from 5 type 5 fixed false"},
		{row(aBroker, "1", "delete.topic.enable", 4, false, false), "true from 5 type 1 fixed true"},
		{row(aBroker, "1", "durability", 4, false, true), "fsync from 5 type 2 fixed true: acknowledged records are synced to disk (simulated, simulated, simulated)"},
		{row(aBroker, "", "durability", 4, false, false), "0 settings"},
	} {
		if c.got != c.want {
			t.Errorf("\n got %s\nwant %s", c.got, c.want)
		}
	}
	all := r.request(protocoltest.DescribeConfigs(aTopic, "led"), 4).(*protocol.DescribeConfigsResponse).Results[0].Configs
	if !slices.IsSortedFunc(all, func(a, b protocol.DescribeConfigsResourceResult) int { return strings.Compare(a.Name, b.Name) }) || len(all) < 30 {
		t.Errorf("%d configs", len(all))
	}
}

// Client metrics resources show only the configs in the metadata and no defaults, because none take
// effect.
func TestDescribeConfigsOfUnknownResources(t *testing.T) {
	r := newScriptedHarness(t)
	r.publish(configRecord(metadata.ResourceClientMetrics, "m", "interval.ms", "1000"), configRecord(metadata.ResourceGroup, "g", "share.isolation.level", "x"))
	for _, c := range []struct {
		kind       int8
		name, want string
	}{
		{metadata.ResourceClientMetrics, "m", "interval.ms=1000 from 7: has no effect here"},
		{metadata.ResourceClientMetrics, "other", ""},
		{metadata.ResourceGroup, "g", "share.isolation.level=x from 8: whether a share group receives transactional records only after they are committed"},
	} {
		m, got := protocoltest.DescribeConfigs(c.kind, c.name), ""
		if c.kind == metadata.ResourceGroup {
			m.Resources[0].ConfigurationKeys = []string{"share.isolation.level"}
		}
		m.IncludeDocumentation = true
		for _, s := range r.request(m, 4).(*protocol.DescribeConfigsResponse).Results[0].Configs {
			got += fmt.Sprintf("%s=%s from %d: %s", s.Name, s.Value.Value, s.ConfigSource, s.Documentation.Value)
		}
		if got != c.want {
			t.Errorf("type %d, %s: %q, want %q", c.kind, c.name, got, c.want)
		}
	}
}

func TestDescribeConfigsDescribesAResourceOnce(t *testing.T) {
	r := newScriptedHarness(t)
	m := protocoltest.DescribeConfigs(metadata.ResourceTopic, "led")
	for range 3 {
		m.Resources = append(m.Resources, m.Resources[0])
	}
	for i, row := range r.request(m, 4).(*protocol.DescribeConfigsResponse).Results {
		if want := i > 0; (row.ErrorCode == protocol.ErrInvalidRequest) != want || (len(row.Configs) == 0) != want {
			t.Errorf("%d: %q with %d configs", i, row.ErrorCode, len(row.Configs))
		}
	}
}

// Passwords and the values of unknown configs are never returned, either as a value or in a
// synonym.
func TestDescribeConfigsRevealsNoSecret(t *testing.T) {
	r := newScriptedHarness(t)
	r.publish(
		configRecord(metadata.ResourceBroker, "1", "ssl.key.password", "hunter2"), configRecord(metadata.ResourceBroker, "", "config.providers.vault.token", "hunter2"),
		configRecord(metadata.ResourceBroker, "1", "num.io.threads", "9"), configRecord(metadata.ResourceTopic, "led", "no.such.setting", "hunter2"),
		configRecord(metadata.ResourceGroup, "g", "no.such.setting", "hunter2"),
	)
	for _, c := range []struct {
		kind           int8
		name, settings string
		want           string
	}{
		{metadata.ResourceBroker, "1", "ssl.key.password", "null type 9 sensitive true: null"},
		{metadata.ResourceBroker, "1", "config.providers.vault.token", "null type 0 sensitive true: null"},
		{metadata.ResourceBroker, "", "config.providers.vault.token", "null type 0 sensitive true: null"},
		{metadata.ResourceBroker, "1", "num.io.threads", "9 type 3 sensitive false: 9"},
		{metadata.ResourceGroup, "g", "no.such.setting", "null type 0 sensitive true: null"},
		{metadata.ResourceTopic, "led", "no.such.setting", ""},
	} {
		m, got := protocoltest.DescribeConfigs(c.kind, c.name, c.settings), ""
		m.IncludeSynonyms = true
		text := func(v protocol.NullString) string {
			if !v.Valid {
				return "null"
			}
			return v.Value
		}
		for _, s := range r.request(m, 4).(*protocol.DescribeConfigsResponse).Results[0].Configs {
			got += fmt.Sprintf("%s type %d sensitive %t: %s", text(s.Value), s.ConfigType, s.IsSensitive, text(s.Synonyms[0].Value))
		}
		if got != c.want {
			t.Errorf("type %d, %q, %s:\n got %s\nwant %s", c.kind, c.name, c.settings, got, c.want)
		}
	}
}
