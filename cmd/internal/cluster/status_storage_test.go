package cluster

import (
	"strings"
	"testing"
)

func TestOnlyCorruptRangesMakeABrokerUnhealthy(t *testing.T) {
	m := brokerStatus{Broker: 2, Quarantined: []quarantinedItem{{"tail", "a", 0, 70}, {"stray", "b", 1, 90}}}
	if m.isUnhealthy() {
		t.Error("records that are set aside count as unhealthy")
	}
	m.Corrupt = []corruptRange{{"a", 3, 10, 20}}
	const want = `broker 2: offsets 10 to 19 of a[3] are corrupt
broker 2: set aside stray records of b[1] (90 bytes); see barnabas quarantine list
broker 2: set aside 1 uncommitted tail (70 bytes), which will expire
`
	v := clusterStatus{brokers: []brokerStatus{m}}
	if got := v.format(false); !strings.HasSuffix(got, want) || v.isHealthy() {
		t.Errorf("got healthy %t and\n%s\nwant\n%s", v.isHealthy(), got, want)
	}
}
