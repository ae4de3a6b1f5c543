package records

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

// TestConsumeSeparator checks that the key separator is literal text and not a format, as in
// produce.
func TestConsumeSeparator(t *testing.T) {
	for separator, want := range map[string]string{`%`: "k%v\n", `%s`: "k%sv\n", `100%%`: "k100%%v\n", `\t`: "k\tv\n", ``: "v\n"} {
		f := consumeFlags{keySeparator: separator}
		show, _, err := f.formatter()
		if err != nil {
			t.Errorf("%s: %v", separator, err)
			continue
		}
		if got := string(show(nil, &kgo.Record{Key: []byte("k"), Value: []byte("v")})); got != want {
			t.Errorf("%s: %q, want %q", separator, got, want)
		}
	}
}
