package chaos

import (
	"strings"
	"testing"
	"time"
)

func TestAFaultIsPrintedAsItIsGiven(t *testing.T) {
	e := &experiment{instances: 2, brokers: 3, duration: 15 * time.Second}
	for text, wantError := range map[string]string{
		"Kill after=OffsetCommit":                  "",
		"Kill instance=2 before=Produce at=1.5s":   "",
		"PowerCut broker=3 for=2s":                 "",
		"Kill after=OffsetCommit topic=retry":      "",
		"Produce lose=response topic=invoices":     "",
		"CutOffClients":                            "",
		"Produce lose=response broker=2 for=200ms": "",
		"redeliveries":                             "",
		"PauseAndEvict after=Fetch":                "",
		"DelayAndKill before=Produce for=200ms":    "",

		"":                            "empty fault",
		"aborts":                      "needs an --input",
		"redeliveries at=1s":          "takes no options",
		"Kill instance=3":             "--instances is only 2",
		"Kill broker=4":               "--brokers is only 3",
		"Kill instance=1 topic=retry": "needs After",
		"Kill broker=0":               "at least 1",
		"Kill broker=1 broker=2":      "given twice",
		"Kill broker=1 at=soon":       "want a number with a unit",
		"Kill broker=1 at=-1s":        "negative",
		"Kill broker=1 at=1h for=9s":  "does not end within",
		"Kill after=Heartbeat":        "one of Produce",
		"DelayAndKill instance=1":     "needs the Before Produce",
		"Evict before=EndTxn":         "needs the Action Kill",
		"Explode instance=1":          "unknown Action",
	} {
		f, err := parseFault(text)
		if err == nil {
			err = e.validateFault(f)
		}
		switch {
		case (err == nil) != (wantError == ""), err != nil && !strings.Contains(err.Error(), wantError):
			t.Errorf("%q: got error %v, want %q", text, err, wantError)
		case err == nil && formatFault(f) != text:
			t.Errorf("%q is printed as %q", text, formatFault(f))
		}
	}
}

func TestEachStrikeSatisfiesOneRequestedFault(t *testing.T) {
	parse := func(texts string) (all []fault) {
		for text := range strings.SplitSeq(texts, ",") {
			f, _ := parseFault("Kill after=Produce " + text)
			all = append(all, f)
		}
		return all
	}
	for _, row := range []struct {
		wanted, struck string
		missed         int
	}{
		{"at=1s,at=1s", "instance=2", 1},
		{"at=1s,instance=1", "instance=1,instance=2", 0},
		{"instance=1", "instance=2", 1},
		{"topic=retry", "instance=1", 1},
	} {
		if got := subtract(parse(row.wanted), parse(row.struck)); len(got) != row.missed {
			t.Errorf("%+v: got %q", row, formatFaults(got))
		}
	}
}
