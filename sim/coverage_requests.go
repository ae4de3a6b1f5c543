package sim

import (
	"barnabas/core/api"
	"barnabas/core/protocol"
)

// Every API that brokers serve is sent by some simulated client that checks the response. A
// coverage probe per API shows that a campaign sent it, and a test fails if no client does.

// requestProbes returns a probe for each served API.
func requestProbes() (names []string) {
	for _, row := range api.Table() {
		names = append(names, requestProbe(row.Key))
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
