package cli

import (
	"testing"
)

func TestSpans(t *testing.T) {
	for text, want := range map[string]string{
		"10s": "10s", "7d": "168h0m0s", "1d12h": "36h0m0s", "-2d": "-48h0m0s", "0": "0s", "-1h30m": "-1h30m0s", "99999d": "2399976h0m0s",
		"": "", "7": "", "d": "", "1d-1h": "", "1.5d": "", "100000d": "", "99999d999999h": "", "soon": "", "1h1d": "",
		"1d0": "", "1d+1h": "",
	} {
		span, err := ParseDuration(text)
		got := span.String()
		if err != nil {
			got = ""
		}
		if got != want {
			t.Errorf("%q: %s, want %s", text, got, want)
		}
	}
}
