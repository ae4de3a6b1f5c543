package linearizability

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/anishathalye/porcupine"

	"barnabas/fuzz/sample"
)

// randomPlain generates a small history of one set-only register, which may be corrupted.
func randomPlain(r *rand.Rand) *History {
	h := &History{}
	clients := 2 + r.IntN(4)
	for range clients {
		h.AddClient(Client{Class: Consumer})
	}
	value, sets := "", 0
	for now, end := int64(1000), int64(1020+r.IntN(110)); now < end; now += 10 {
		o := Operation{Kind: Get, Client: uint32(r.IntN(clients)), Epoch: NoEpoch, Offset: -1, Register: &Register{"k", value, -1}}
		o.Call, o.Return = now-int64(r.IntN(26)), now+int64(r.IntN(26))
		if r.IntN(2) == 0 {
			sets++
			o.Kind, o.Register.Value = Set, fmt.Sprint(sets)
			if r.IntN(4) == 0 {
				o.Outcome = Unknown
			}
			if o.Outcome == OK || r.IntN(2) == 0 {
				value = o.Register.Value
			}
		}
		h.Add(o)
	}
	for range r.IntN(4) {
		o := &h.Operations[r.IntN(len(h.Operations))]
		if shift := int64(r.IntN(161)) - 80; o.Kind == Get && r.IntN(3) > 0 {
			o.Register.Value = []string{"", fmt.Sprint(1 + r.IntN(sets+1))}[r.IntN(2)]
		} else {
			o.Call, o.Return = o.Call+shift, o.Return+shift
		}
	}
	return h
}

// rawVerdict returns Porcupine's verdict without dropping or bounding the writes with unknown
// outcomes.
func rawVerdict(h *History) Verdict {
	var operations []porcupine.Operation
	for at := range h.Operations {
		o := &h.Operations[at]
		ret := o.Return
		if o.Outcome == Unknown {
			ret = Never
		}
		operations = append(operations, porcupine.Operation{ClientId: int(o.Client), Input: &request{o, 0, true}, Call: o.Call, Return: ret})
	}
	return budget{timeout: porcupineTimeout}.check(registerModel(), operations)
}

// plainTrials returns histories on which Check and Porcupine must agree.
func plainTrials(t *testing.T, count uint64) (all []trial) {
	t.Helper()
	for seed := range count {
		h := randomPlain(rand.New(rand.NewPCG(seed, 7)))
		all = append(all, trial{seed, h, rawVerdict(h)})
	}
	return all
}

func TestCheckAgreesWithPorcupineOnPlainRegisters(t *testing.T) {
	illegal := 0
	all := plainTrials(t, sample.Size[uint64](t, 2000, 10_000))
	for _, trial := range all {
		var text bytes.Buffer
		trial.history.WriteTo(&text)
		if v := Linearize(trial.history, porcupineTimeout); v != trial.verdict {
			t.Fatalf("seed %d: Porcupine says it is %v, and %v of all of it, in\n%s", trial.seed, v, trial.verdict, &text)
		}
		if trial.disagrees() {
			report, err := Check(trial.history)
			t.Fatalf("seed %d: Porcupine says it is %v, and Check finds %v %v in\n%s", trial.seed, trial.verdict, report.Findings, err, &text)
		}
		if trial.verdict == Illegal {
			illegal++
		}
	}
	if t.Logf("%d of %d illegal", illegal, len(all)); illegal*5 < len(all) {
		t.Errorf("too few: %d of %d illegal", illegal, len(all))
	}
}
