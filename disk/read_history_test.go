package disk

import (
	"testing"

	"barnabas/core/env"
)

func TestReadHistoryRecognizesASecondReader(t *testing.T) {
	const chunk = historyChunkBlocks * env.BlockBytes
	var h readHistory
	for at := int64(0); at < 20*chunk; at += 3*chunk - env.BlockBytes { // consecutive reads share a block
		if h.record("a", at, 3*chunk) {
			t.Errorf("the first reader's range at %d counts as repeated", at)
		}
	}
	for at := int64(5000); at < 19*chunk; at += 100_000 {
		if !h.record("a", at, 100_000) {
			t.Errorf("the second reader's range at %d counts as new", at)
		}
	}
	if h.record("b", 0, chunk) {
		t.Error("a range of another file counts as repeated")
	}
	h.record("c", 0, historyGenerationChunks*chunk/4)
	for i := range int64(8) { // fills two generations
		h.record("d", i*historyGenerationChunks*chunk/4, historyGenerationChunks*chunk/4)
		if i == 3 && !h.record("b", 0, chunk) {
			t.Error("the previous generation was forgotten")
		}
	}
	if h.record("c", 0, chunk) || len(h.current)+len(h.previous) > 2*historyGenerationChunks {
		t.Errorf("old ranges are kept: %d entries", len(h.current)+len(h.previous))
	}
}
