package core

import (
	"bytes"
	"os"
	"testing"
)

// testdata/last-run is a sample that every later release must read.
func TestLastRunSample(t *testing.T) {
	sample, err := os.ReadFile("testdata/last-run")
	if err != nil {
		t.Fatal(err)
	}
	if run := decodeLastRun(sample); run == nil || !bytes.Equal(run.encode(), sample) {
		t.Fatalf("decoded: got %+v, want all of\n%s", run, sample)
	}
	for i := range sample {
		flipped := bytes.Clone(sample)
		flipped[i] ^= 1
		if decodeLastRun(flipped) != nil || decodeLastRun(sample[:i]) != nil {
			t.Errorf("a file that is corrupt or truncated at byte %d was accepted", i)
		}
	}
}
