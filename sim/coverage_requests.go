package sim

import (
	"barnabas/core/api"
	"barnabas/core/protocol"
)

// Every API that brokers serve is sent by some simulated client that checks the response. A
// coverage probe per API shows that a campaign sent it, and a test fails if no client does.

// lastMarkedAPI is the last API whose probe is among Marks, whose indexes must not change.
const lastMarkedAPI = protocol.KeyDeleteShareGroupOffsets

// requestProbes returns a probe for each served API with a key from first to last, in that order.
func requestProbes(first, last int16) (names []string) {
	for _, row := range api.Table() {
		if first <= row.Key && row.Key <= last {
			names = append(names, requestProbe(row.Key))
		}
	}
	return names
}

func requestProbe(key int16) string {
	described, _ := protocol.APIByKey(key)
	return "asked-" + described.Name
}

// countRequest records that a client sent a request.
func (s *simulation) countRequest(key, version int16) {
	s.probe(requestProbe(key))
	if s.options.sentVersions != nil {
		s.options.sentVersions[[2]int16{key, version}] = true
	}
}
