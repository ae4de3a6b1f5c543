package sim

import (
	"strings"
	"testing"
	"time"

	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/plan"
)

func TestOutageRequiresNewRecordsToBeAcknowledged(t *testing.T) {
	const text = `barnabas plan 1
seed 1
virtual 3s
set default.replication.factor 3
disk ordered call 4us read 10us sync 50us bytes-per-us 800 jitter 0 slow-in 1 slow-factor 1 capacity 0
disk ordered call 4us read 10us sync 50us bytes-per-us 800 jitter 0 slow-in 1 slow-factor 1 capacity 0
disk ordered call 4us read 10us sync 50us bytes-per-us 800 jitter 0 slow-in 1 slow-factor 1 capacity 0
topic topic-0
fault 1 at 2s pause broker 1 for 1ms
client 0 fetch-version 12
 consumer 0 topic topic-0 wait 100ms least 1 most 1000 rereads 0
`
	for _, isStalled := range []bool{false, true} {
		p, err := plan.Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		s := newSimulation(p, Options{})
		s.build()
		s.runFaultPhase()
		var stallWriter func()
		stallWriter = func() {
			if host := s.machines.LastClientHost(); host.Node.Key == machine.FirstClientKey+machine.OutageWriterID {
				host.Node.Pause()
			} else {
				s.kernel.At(s.kernel.Now().Add(100*time.Microsecond), stallWriter)
			}
		}
		if isStalled {
			s.checks.Progress.HasEnded = true // it would report the writer first
			s.kernel.At(s.kernel.Now(), stallWriter)
		}
		s.checkAvailabilityDuringOutage()
		switch v := s.result.Violations; {
		case !isStalled && (len(v) > 0 || s.result.Acked == 0):
			t.Errorf("got violations %v and %d acknowledged batches, want none and some", v, s.result.Acked)
		case isStalled && (len(v) == 0 || v[0].Invariant != "GoesOnWithout" || !strings.Contains(v[0].Detail, "producer")):
			t.Errorf("got violations %v, want one of GoesOnWithout for a producer", v)
		}
		s.machines.Release()
	}
}
