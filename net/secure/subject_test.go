package secure

import (
	"crypto/x509"
	"encoding/hex"
	"os"
	"strings"
	"testing"
)

// testdata/subjects.txt has encoded subjects with Java's formatting of each. .ci/parts/48-security
// verifies them with Java.
func TestSubjectsAreWrittenAsJavaDoes(t *testing.T) {
	text, err := os.ReadFile("testdata/subjects.txt")
	if err != nil {
		t.Fatal(err)
	}
	seen := 0
	for line := range strings.Lines(string(text)) {
		raw, want, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " ")
		der, err := hex.DecodeString(raw)
		if err != nil {
			t.Fatal(err)
		}
		if got := Subject(&x509.Certificate{RawSubject: der}); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
		seen++
	}
	if seen < 10 {
		t.Errorf("only %d subjects", seen)
	}
}
