package controller_test

import (
	"testing"

	"barnabas/core/controller"
	"barnabas/core/protocol"
)

// A broker is killed and restarted, and its previous process's registration arrives last. It must
// not replace the new process while that is alive. If the new one is unresponsive, the disk may
// have been restored to an older state.
func TestAFormerProcessDoesNotReplaceItsSuccessor(t *testing.T) {
	r := newHarness(t, 2)
	ask := func(process protocol.UUID, isAlive bool) protocol.Error {
		m := protocol.NewBrokerRegistrationRequest()
		m.BrokerId, m.IncarnationId, m.LogDirs = 1, process, []protocol.UUID{{1, 15: 1}}
		records, response := r.c.BrokerRegistration(m, r.end(), isAlive)
		r.append(records)
		return response.ErrorCode
	}
	former, successor, next := controller.IncarnationID(255, protocol.UUID{15: 9}), controller.IncarnationID(256, protocol.UUID{15: 3}), controller.IncarnationID(257, protocol.UUID{15: 1})
	for _, c := range []struct {
		when    string
		process protocol.UUID
		isAlive bool
		want    protocol.Error
	}{
		{"the successor comes first", successor, true, protocol.ErrNone},
		{"the previous process's request arrives", former, true, protocol.ErrDuplicateBrokerRegistration},
		{"the successor restarts", next, true, protocol.ErrNone},
		{"the successor's session has expired", former, false, protocol.ErrNone},
		{"a release with random incarnation IDs", protocol.UUID{1}, true, protocol.ErrNone},
		{"a numbered ID after a random one", former, true, protocol.ErrNone},
	} {
		if got := ask(c.process, c.isAlive); got != c.want {
			t.Errorf("%s: got %v, want %v", c.when, got, c.want)
		}
		if is := r.c.Image().Brokers.At(1).Incarnation == c.process; is != (c.want == protocol.ErrNone) {
			t.Errorf("%s: registered: %t", c.when, is)
		}
	}
}
