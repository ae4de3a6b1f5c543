package cli

import (
	"testing"
	"time"
)

func TestSpans(t *testing.T) {
	for text, want := range map[string]string{
		"10s": "10s", "7d": "168h0m0s", "1d12h": "36h0m0s", "-2d": "-48h0m0s", "0": "0s", "-1h30m": "-1h30m0s", "99999d": "2399976h0m0s",
		"": "", "7": "", "d": "", "1d-1h": "", "1.5d": "", "100000d": "", "99999d999999h": "", "soon": "", "1h1d": "",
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

func TestTimes(t *testing.T) {
	now := time.UnixMilli(1_700_000_000_000)
	for text, want := range map[string]int64{
		"1500": 1500, "1970-01-02": 86_400_000, "1970-01-01T00:00:01.5Z": 1500, "1970-01-01T01:00:00+01:00": 0,
		"-1h": now.UnixMilli() - 3_600_000, "-7d": now.UnixMilli() - 7*86_400_000,
	} {
		if got, err := ParseTime(text, now); got != want || err != nil {
			t.Errorf("%s: %d, %v, want %d", text, got, err, want)
		}
	}
	for _, text := range []string{"", "noon", "1h", "1970-13-01"} {
		if got, err := ParseTime(text, now); err == nil {
			t.Errorf("%q is %d", text, got)
		}
	}
}
