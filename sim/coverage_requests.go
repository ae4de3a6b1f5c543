package sim

import (
	"barnabas/core/api"
	"barnabas/core/protocol"
)

// Every request that brokers serve is sent by some client of the swarm, who knows the right answer. A mark for each shows that a
// campaign sent it, and a test fails where a request has no place.

// requestMarks returns the marks of requests that are sent: those that are served, by ascending key.
func requestMarks() (names []string) {
	for _, row := range api.Table() {
		names = append(names, requestMark(row.Key))
	}
	return names
}

func requestMark(key int16) string {
	described, _ := protocol.APIByKey(key)
	return "asked-" + described.Name
}

// asked notes that a client sends a request.
func (w *world) asked(key, version int16) {
	w.sometimes(requestMark(key))
	if w.options.versions != nil {
		w.options.versions[[2]int16{key, version}] = true
	}
}
