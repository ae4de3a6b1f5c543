package api_test

import (
	"testing"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
)

// The share group state topic retains all records until its coordinators delete them.
func TestShareGroupStateIsNotForgotten(t *testing.T) {
	r := newShareHarness(t, 0)
	alter := func(topic, name, value string) protocol.Error {
		m := protocoltest.IncrementalAlterConfigs(metadata.ResourceTopic, topic, name, value)
		return r.request(m, 1).(*protocol.IncrementalAlterConfigsResponse).Responses[0].ErrorCode
	}
	const states = "__share_group_state"
	for _, c := range []struct {
		topic, name, value string
		want               protocol.Error
	}{
		{states, "cleanup.policy", "compact", protocol.ErrInvalidConfig},
		{states, "cleanup.policy", "compact,delete", protocol.ErrInvalidConfig},
		{states, "cleanup.policy", "", protocol.ErrInvalidConfig},
		{states, "retention.ms", "604800000", protocol.ErrInvalidConfig},
		{states, "retention.ms", "", protocol.ErrInvalidConfig},
		{states, "retention.bytes", "1000000", protocol.ErrInvalidConfig},
		{states, "retention.ms", "-1", protocol.ErrNone},
		{states, "segment.bytes", "2000000", protocol.ErrNone},
		{"led", "cleanup.policy", "compact", protocol.ErrNone},
	} {
		if got := alter(c.topic, c.name, c.value); got != c.want {
			t.Errorf("%s of %s becomes %q: %v, want %v", c.name, c.topic, c.value, got, c.want)
		}
	}
}
