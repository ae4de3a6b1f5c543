package compress

import (
	"encoding/hex"
	"errors"
	"testing"
)

// Kafka's client compresses a few words identically at levels 3, 20 and 22, except for windows of
// 2, 32 and 128 MiB.
func TestDecompressesKafkasHighestLevels(t *testing.T) {
	var d Decoder
	for _, text := range []string{
		"28b52ffd00586400003068656c6c6f200100994b11010000",
		"28b52ffd00786c00003868656c6c6f20680100418a11010000",
		"28b52ffd00886c00003868656c6c6f20680100418a11010000",
	} {
		p, err := hex.DecodeString(text)
		if err != nil {
			t.Fatal(err)
		}
		for _, step := range []int{1, 100} {
			if got, err := decompressInSteps(&d, Zstd, p, 100, step); err != nil || string(got) != "hello hello hello hello" {
				t.Errorf("%s: %q, %v", text, got, err)
			}
		}
		p[5] = 0x90 // 256 MiB, which Kafka rejects too
		if _, err := decompressInSteps(&d, Zstd, p, 100, 100); !errors.Is(err, ErrCorrupt) {
			t.Errorf("256 MiB: %v", err)
		}
	}
}
