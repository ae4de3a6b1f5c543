package cli

import (
	"strings"
	"testing"
)

// TestConfirm checks which replies to the prompt count as confirmation.
func TestConfirm(t *testing.T) {
	for response, done := range map[string]bool{"yes\n": true, " yes ": true, "y\n": false, "": false, "no\n": false} {
		var stderr strings.Builder
		p := &Program{Interactive: true, Stdin: strings.NewReader(response), Stderr: &stderr}
		if err := p.Confirm(false, "delete x?"); (err == nil) != done {
			t.Errorf("%q: %v", response, err)
		}
		if stderr.String() != "delete x? type yes: " {
			t.Error(stderr.String())
		}
	}
}

func TestCalled(t *testing.T) {
	for _, c := range []struct {
		argument string
		mutants  bool
		want     string
	}{
		{"barnabas", false, "barnabas"},
		{"./barnabas", true, "./barnabas"},
		{"/a b/barnabas", false, "'/a b/barnabas'"},
		{"/a'b/barnabas", false, `'/a'\''b/barnabas'`},
		{"/tmp/go-build123/b001/exe/barnabas", false, "go run ./cmd/barnabas"},
		{"/tmp/go-build123/b001/exe/barnabas", true, "go run -tags mutants ./cmd/barnabas"},
	} {
		if got := invocationName(c.argument, c.mutants); got != c.want {
			t.Errorf("%s: %s, want %s", c.argument, got, c.want)
		}
	}
}
