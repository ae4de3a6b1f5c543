package api_test

import (
	"fmt"
	"testing"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

// configRecord returns a ConfigRecord, as Kafka might have written it.
func configRecord(kind int8, resource, name, value string) protocol.Record {
	return protocol.Record{Message: &protocol.ConfigRecord{ResourceType: kind, ResourceName: resource, Name: name, Value: protocol.String(value)}}
}

func TestListConfigResources(t *testing.T) {
	r := newHarness(t)
	fenced := protocol.NewRegisterBrokerRecord()
	fenced.BrokerId, fenced.Fenced = 2, true
	there := protocol.NewRegisterBrokerRecord()
	there.BrokerId, there.Fenced = 3, false
	r.publish(protocol.Record{Message: fenced, Version: 3}, protocol.Record{Message: there, Version: 3})
	r.publish(topic("b", 3, []int32{3}, []int32{3}, "retention.ms", "1")...)
	r.publish(topic("a", 3, []int32{3}, []int32{3})...)
	r.publish(configRecord(metadata.ResourceClientMetrics, "m", "interval.ms", "1000"), configRecord(metadata.ResourceGroup, "g", "consumer.session.timeout.ms", "1"))
	for _, c := range []struct {
		version int16
		kinds   []int8
		want    string
	}{
		{0, nil, "[{m 16}]"},
		{1, nil, "[{a 2} {b 2} {1 4} {3 4} {1 8} {3 8} {m 16} {g 32}]"},
		{1, []int8{4, 2, 4}, "[{1 4} {3 4} {a 2} {b 2}]"},
		{1, []int8{32}, "[{g 32}]"},
		{1, []int8{2, 3}, "UNSUPPORTED_VERSION"},
		{1, []int8{0}, "UNSUPPORTED_VERSION"},
	} {
		m := &protocol.ListConfigResourcesRequest{ResourceTypes: c.kinds}
		response := r.request(m, c.version).(*protocol.ListConfigResourcesResponse)
		got := fmt.Sprint(response.ConfigResources)
		if response.ErrorCode != protocol.ErrNone {
			got = errorName(response.ErrorCode)
		}
		if got != c.want {
			t.Errorf("version %d, types %d: %s, want %s", c.version, c.kinds, got, c.want)
		}
	}
}
