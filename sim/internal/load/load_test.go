package load

import (
	"reflect"
	"strings"
	"testing"

	"barnabas/sim/plan"
)

func TestReplicasSpanZones(t *testing.T) {
	p := &plan.Plan{Voters: 1, Apart: true, Load: &plan.Load{Zones: 3}}
	want := [][]int32{{2, 3, 4}, {3, 4, 5}, {4, 5, 3}, {5, 3, 4}} // nodes 2 and 5 share a zone
	if got := assignReplicas(p, []int32{2, 3, 4, 5}, 4, 3); !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestInvalidPlans(t *testing.T) {
	const valid = `barnabas plan 1
seed 1
virtual 3s
disk ordered
topic t
load from 2s batches 5 of 1x100 acks -1 producers 1 groups 1 timeout 5s
`
	for line, want := range map[string]string{
		"virtual 2s":                       "must begin before",
		"client 1 fetch-version 13":        "cannot have client",
		"fault 1 at 1s roll down 1s":       "allows only the faults",
		"set default.replication.factor 2": "exceeds the number of brokers",
		"zones 3 local-rtt 1ms rtt 2ms":    "for each pair",
	} {
		p, err := plan.Parse(valid + line)
		if err == nil {
			err = Check(p)
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", line, err, want)
		}
	}
}
