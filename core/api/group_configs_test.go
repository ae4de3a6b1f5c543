package api_test

import (
	"strings"
	"testing"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
)

// A group's configs apply to its members from their next heartbeat on, and to no other group.
func TestAGroupsSettingsHoldForItsMembers(t *testing.T) {
	const groups = metadata.ResourceGroup
	r := newGroupHarness(t)
	interval := func(group string) int32 {
		t.Helper()
		m := protocoltest.JoinConsumerGroup(group, "one", 20*time.Second, "orders")
		response := r.request(m, 1).(*protocol.ConsumerGroupHeartbeatResponse)
		if response.ErrorCode != protocol.ErrNone {
			t.Fatalf("%s: %s", group, response.ErrorMessage.Value)
		}
		return response.HeartbeatIntervalMs
	}
	r.mustAlter(groups, "billing", configOp(opSet, "consumer.heartbeat.interval.ms", "7000"))
	if got, other := interval("billing"), interval("shipping"); got != 7000 || other != 5000 {
		t.Errorf("heartbeat interval: got %d ms for the group and %d ms for another", got, other)
	}
	r.wantConfig(groups, "billing", "consumer.heartbeat.interval.ms",
		"7000 from 8: consumer.heartbeat.interval.ms=7000(8) group.consumer.heartbeat.interval.ms=5000(5)")
	r.wantConfig(groups, "shipping", "consumer.heartbeat.interval.ms", "5000 from 5: group.consumer.heartbeat.interval.ms=5000(5)")
	r.mustAlter(groups, "billing", configOp(opDelete, "consumer.heartbeat.interval.ms", ""))
	if got := interval("billing"); got != 5000 {
		t.Errorf("heartbeat interval after deleting the config: got %d ms", got)
	}
	for _, c := range []struct{ group, name, value, code, contains string }{
		{"", "consumer.heartbeat.interval.ms", "7000", "INVALID_REQUEST", "group ID must not be empty"},
		{"g", "consumer.heartbeat.interval", "7000", "INVALID_CONFIG", "the nearest is consumer.heartbeat.interval.ms"},
		{"g", "consumer.heartbeat.interval.ms", "1", "INVALID_CONFIG", "is not between group.consumer.min.heartbeat.interval.ms=5000"},
		{"g", "consumer.session.timeout.ms", "soon", "INVALID_CONFIG", "not an integer"},
		{"g", "share.isolation.level", "committed", "INVALID_CONFIG", "is not one of read_committed, read_uncommitted"},
		{"g", "share.auto.offset.reset", "by_duration:1h", "INVALID_CONFIG", "use PT1H for an hour"},
		{"g", "share.auto.offset.reset", "by_duration:P1H", "INVALID_CONFIG", "use PT1H"},
		{"g", "share.auto.offset.reset", "by_duration:P1DT2H", "NONE", ""},
		{"g", "streams.num.standby.replicas", "3", "INVALID_CONFIG", "is greater than group.streams.max.standby.replicas=2"},
	} {
		if code, text := r.alterConfigs(alterConfigsRequest(groups, c.group, configOp(opSet, c.name, c.value))); code != c.code || !strings.Contains(text, c.contains) {
			t.Errorf("%q %s=%s: %s, %s", c.group, c.name, c.value, code, text)
		}
	}
}

// The response that sets a config says if the config has no effect.
func TestSettingsWithoutEffectAreNamed(t *testing.T) {
	r := newHarness(t)
	m := protocoltest.CreateTopic("t", 1, 1, "preallocate", "true", "retention.ms", "5")
	const want = "stored, but without effect in Barnabas: preallocate"
	if row := r.request(m, 7).(*protocol.CreateTopicsResponse).Topics[0]; row.ErrorCode != protocol.ErrNone || row.ErrorMessage.Value != want {
		t.Errorf("created: %q, %s", row.ErrorCode, row.ErrorMessage.Value)
	}
	changes := alterConfigsRequest(topics, "t", configOp(opSet, "preallocate", "false"), configOp(opSet, "retention.ms", "6"), configOp(opDelete, "segment.ms", ""))
	if code, text := r.alterConfigs(changes); code != "NONE" || text != want {
		t.Errorf("altered: %s, %s", code, text)
	}
	if code, text := r.alterConfigs(alterConfigsRequest(topics, "t", configOp(opSet, "retention.ms", "7"))); code != "NONE" || text != "" {
		t.Errorf("altered: %s, %s", code, text)
	}
}
