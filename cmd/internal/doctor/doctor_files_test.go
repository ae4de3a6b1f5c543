package doctor

import "testing"

func TestFilesThatAStopExportsBelongToTheirLog(t *testing.T) {
	known := expectedPaths{"orders-0": true}
	for name, want := range map[string]bool{
		"orders-0/00000000000000000000.txnindex": true,
		"orders-0/00000000000000000007.snapshot": true,
		"orders-0/note":                          false,
		"lost-7/00000000000000000000.txnindex":   false,
	} {
		if got := known.has(name); got != want {
			t.Errorf("%s: got %t, want %t", name, got, want)
		}
	}
}
