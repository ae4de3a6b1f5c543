package witness

import (
	"bytes"
	"testing"

	"barnabas/core/task"
	"barnabas/linearizability"
	"barnabas/sim/internal/checks/ledger"
)

// fixture is a witness with a manual clock.
type fixture struct {
	*Witness
	time task.Instant
}

func newFixture() *fixture {
	s := &fixture{}
	s.Witness = New(func() task.Instant { return s.time })
	return s
}

func (s *fixture) polled(r Reader, base int64, values ...ledger.Value) {
	s.Polled(r, -1, func(visit func(int64, []byte)) {
		for i, v := range values {
			p := make([]byte, ledger.ValueBytes+3)
			v.Encode(p)
			visit(base+int64(i), p)
		}
	})
}

func TestWhatClientsSeeIsWritten(t *testing.T) {
	part := ledger.Partition{Topic: "t"}
	next := ledger.Partition{Topic: "t", Incarnation: 2}
	s := newFixture()
	s.AddProducer(ledger.ProducerClass{Partition: part, Idempotent: true, DurableAcks: true})
	early := s.AddReader(part)
	s.AddProducer(ledger.ProducerClass{Partition: part})
	final := s.AddReader(part)
	idle, lost := s.AddReader(part), s.AddReader(part)
	s.AddProducer(ledger.ProducerClass{Partition: next, DurableAcks: true})
	admin := s.AddClient()
	s.MarkExpiring(next)
	a, b := ledger.Value{Producer: 0, Number: 0}, ledger.Value{Producer: 0, Number: 1}
	c, other := ledger.Value{Producer: 1, Number: 0}, ledger.Value{Producer: 2, Number: 7}

	s.time = 10
	s.TopicChanged(linearizability.Create, admin, 5, "t", [16]byte{1}, linearizability.Conflict)
	first := s.Send([]ledger.Value{a, b})
	s.Poll(early)
	s.time = 20
	s.Acked(first, 0)
	s.Acked(first, 0) // the response to a retry
	s.polled(early, 0)
	s.Poll(early)
	second := s.Send([]ledger.Value{c})
	failed := s.Send([]ledger.Value{{Producer: 1, Number: 1}})
	s.time = 30
	s.polled(early, 0, a, b, c)
	s.Failed(failed)
	s.Acked(first, 4) // a retry was appended again
	s.Acked(second, 2)
	s.Acked(second, 9) // ignored for a lossy producer
	s.Seek(early, 1)
	s.Poll(early)
	s.Polled(early, -1, func(visit func(int64, []byte)) { visit(1, []byte("garbage that is long enough")) })
	s.Poll(early)
	s.polled(early, 2, other, ledger.Value{Producer: 9})
	s.Earliest(early, 25, 0)

	s.time = 40
	s.Poll(final)
	s.time = 50
	s.polled(final, 0, a, b)
	s.Poll(final)
	s.time = 60
	s.polled(final, 2)
	s.MarkFinalPoll(final) // after an empty poll
	s.Poll(idle)
	s.polled(idle, 0, a)
	s.MarkFinalPoll(idle)
	s.Seek(lost, 5)
	s.MarkFinalPoll(lost) // it has not polled since the seek

	const want = `barnabas-history 1
partition 0 t-0
partition 1 t-0#2 expires
client 0 idempotent
client 1 consumer
client 2 retrying lossy
client 3 consumer
client 4 consumer
client 5 consumer
client 6 retrying
client 7 consumer
client 8 consumer
create 7 5 10 conflict topic/t=01000000000000000000000000000000
send 0 0 10 20 ok 0.0+2@0
send 2 0 20 30 ok 2.0@2
send 2 0 20 30 failed 2.1
poll 1 0 20 30 ok from=0 0.0+2@0 2.0@2
poll 8 0 30 30 ok from=4 0.0+2@4
poll 1 0 30 30 ok from=1 4294967294.1@1
poll 1 0 30 30 ok 6.7@2 4294967294.2@3
earliest 1 0 25 30 ok 0
poll 3 0 40 50 ok from=0 0.0+2@0
poll 3 0 50 60 ok final
poll 4 0 60 60 ok from=0 0.0@0 final
`
	var got bytes.Buffer
	if _, err := s.History().WriteTo(&got); err != nil {
		t.Fatal(err)
	}
	if got.String() != want {
		t.Errorf("wrote\n%s\nwant\n%s", &got, want)
	}
	if _, err := linearizability.Read(&got); err != nil {
		t.Error(err)
	}
}

func TestLogThatRestartsInsideABatchForgetsAllOfIt(t *testing.T) {
	s, part := newFixture(), ledger.Partition{Topic: "t"}
	s.AddProducer(ledger.ProducerClass{Partition: part})
	reader, batch := s.AddReader(part), []ledger.Value{{Number: 0}, {Number: 1}}
	s.Acked(s.Send(batch), 0)
	s.Poll(reader)
	s.polled(reader, 0, batch...)
	s.ForgetFrom(part, 1)
	for _, o := range s.history.Operations {
		if len(o.Runs) > 0 {
			t.Errorf("the history still has the records %v", o.Runs)
		}
	}
}
