package segment

import (
	"strings"
	"testing"
)

func TestNamesOfRewrittenFiles(t *testing.T) {
	for kind := range extensions {
		n := Rewritten{FileName{Offset: 1234, Kind: Kind(kind)}, 17}
		if got, ok := ParseRewritten(n.String()); !ok || got != n {
			t.Errorf("%s was parsed as %+v, %t", n, got, ok)
		}
		if _, ok := ParseFileName(n.String()); ok {
			t.Errorf("%s was accepted as a Kafka file name", n)
		}
		for _, ending := range []string{".log", ".index", ".timeindex", ".txnindex", ".snapshot", ".deleted", ".cleaned", ".swap"} {
			if strings.HasSuffix(n.String(), ending) {
				t.Errorf("Kafka would load %s", n)
			}
		}
	}
	for _, name := range []string{
		"", ".", "17", "00000000000000001234.log", "00000000000000001234.log.", "00000000000000001234.log.0", "00000000000000001234.log.017",
		"00000000000000001234.log.-1", "00000000000000001234.log.+1", "00000000000000001234.log.4294967296", "00000000000000001234.log.deleted.1", "1234.log.1",
	} {
		if got, ok := ParseRewritten(name); ok {
			t.Errorf("%q was parsed as %+v", name, got)
		}
	}
}
