package clientstate

import "testing"

func TestReserves(t *testing.T) {
	const reserve, limit = 100, 100 * reserveDivisor
	var groups, producers int64
	b := New(func() int64 { return limit }, func(error) {})
	release := b.Register(Groups, func() int64 { return groups })
	b.Register(Producers, func() int64 { return producers })
	fill := func(admit func(Kind) error, kind Kind, used *int64, want int64) {
		t.Helper()
		for *used <= want && admit(kind) == nil {
			*used++
		}
		if *used != want {
			t.Fatalf("bytes of %v: got %d, want %d", kind, *used, want)
		}
	}
	fill(b.Admit, Groups, &groups, limit)
	fill(b.Admit, Producers, &producers, reserve)
	fill(b.AdmitGrowth, Groups, &groups, limit+reserve)
	groups = 2 * limit // a failover
	b.Loaded(Groups)
	fill(b.Admit, Groups, &groups, 2*limit)
	fill(b.AdmitGrowth, Groups, &groups, 2*limit+reserve)
	release()
	fill(b.Admit, Producers, &producers, limit)
}
