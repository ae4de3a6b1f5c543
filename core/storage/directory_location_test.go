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

func TestOnlyKnownPartsOfALocationAreCompared(t *testing.T) {
	for recorded, want := range map[string]bool{
		"": false, "a": false, "a/b//d": false, "a//c/d": false, "a/b/c/d/e": false,
		"x": true, "a/x//d": true, "a/b//x": true,
	} {
		if got := isElsewhere(recorded, "a/b//d"); got != want {
			t.Errorf("%q: got %t, want %t", recorded, got, want)
		}
	}
}
