package metadata

import (
	"fmt"
	"testing"

	"barnabas/core/protocol"
)

// A snapshot removes a quota without a record of the removal.
func TestSnapshotRemovesConnectionQuotas(t *testing.T) {
	i := imageOf(t, &protocol.ClientQuotaRecord{
		Entity: []protocol.QuotaEntity{{EntityType: "ip"}}, Key: "connection_creation_rate", Value: 5,
	})
	expect := func(want string) {
		t.Helper()
		if got := fmt.Sprint(i.Auxiliary.TakeConnectionQuotas()); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	expect("map[:5] true")
	expect("map[] false")
	if err := i.Restore(nil, i.End+1); err != nil {
		t.Fatal(err)
	}
	expect("map[] true")
}
