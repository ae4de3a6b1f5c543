package storage

import (
	"os"
	"testing"
)

func TestParseLocation(t *testing.T) {
	sample, err := os.ReadFile("testdata/last-location")
	if err != nil {
		t.Fatal(err)
	}
	const location = "1799168400.123456789"
	for contents, want := range map[string]string{
		string(sample):                   location,
		string(sample) + "of a longer\n": location,
		"2" + string(sample[1:]):         "",
		string(sample[:len(sample)-2]):   "",
		"":                               "",
	} {
		if got := parseLocation(contents); got != want {
			t.Errorf("%q: got %q, want %q", contents, got, want)
		}
	}
}
