package sim

import (
	"barnabas/core/api"
	"barnabas/core/protocol"
)

// Every request that brokers serve is sent by some client of the swarm, who knows the right answer. A mark for each shows that a
// campaign sent it, and a test fails where a request has no place.

// requestProbes returns the marks of requests that are sent: those that are served, by ascending key.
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

// countRequest notes that a client sends a request.
func (s *simulation) countRequest(key, version int16) {
	s.probe(requestProbe(key))
	if s.options.sentVersions != nil {
		s.options.sentVersions[[2]int16{key, version}] = true
	}
}
