package clustertest

import (
	"strings"
	"testing"
	"time"

	"barnabas/sim/delivery"
)

func TestACauseIsNamedOnlyIfTheHistoryShowsIt(t *testing.T) {
	const fetchedAt, between, committedAt = time.Second, 2 * time.Second, 3 * time.Second
	id, once := partitionID{"in", 0}, []time.Duration{between}
	killed := processHistory{endedAt: committedAt, ending: "was killed"}
	for name, row := range map[string]struct {
		kind    delivery.Kind
		process processHistory
		change  func(*history)
		want    string
	}{
		"early commit": {delivery.Lost, killed, nil, "2 of in-0 offsets 2 to 4 were lost: a committed offset 5 at 3.000s, and was killed"},
		"late kill":    {delivery.Lost, processHistory{endedAt: time.Minute, ending: "was killed"}, nil, ""},
		"acks=1":       {delivery.Lost, processHistory{endedAt: committedAt, ending: "was killed", hasWeakAcks: true}, nil, ""},
		"chain":        {delivery.Lost, killed, func(h *history) { h.written["in"] = true }, ""},
		"rejection":    {delivery.Lost, processHistory{rejections: once}, nil, "was rejected at 2.000s"},
		"not fetched":  {delivery.Lost, killed, func(h *history) { clear(h.fetches) }, "auto.offset.reset"},
		"retry":        {delivery.Duplicated, processHistory{lostResponses: once, lacksIdempotence: true}, nil, "enable.idempotence"},
		"safe retry":   {delivery.Duplicated, processHistory{lostResponses: once}, nil, ""},
		"successor": {
			delivery.Duplicated,
			processHistory{endedAt: between, ending: "exited"},
			func(h *history) { h.commits[id][0].process = &processHistory{} }, "a exited at 2.000s between its fetch and its commit",
		},
	} {
		h := newHistory()
		row.process.name = "a"
		h.fetches[id] = []offsetStep{{process: &row.process, at: fetchedAt, end: 5}}
		h.commits[id] = []offsetStep{{process: &row.process, at: committedAt, end: 5}}
		if row.change != nil {
			row.change(&h)
		}
		got := h.explain(row.kind, []Record{{Topic: "in", Offset: 2}, {Topic: "in", Offset: 4}})
		if !strings.Contains(got, row.want) || row.want == "" && got != "" {
			t.Errorf("%s: got %q, want %q", name, got, row.want)
		}
	}
}
