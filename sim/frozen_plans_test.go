package sim

import (
	"crypto/sha256"
	"fmt"
	"testing"
	"time"

	"barnabas/sim/internal/generate/swarm"
)

// A result of the profile frozen says nothing about other plans. Add a profile instead of updating
// this checksum.
func TestFrozenPlansNeverChange(t *testing.T) {
	const want = "73760a93055be07e"
	hash := sha256.New()
	for seed := range uint64(200) {
		fmt.Fprint(hash, swarm.Generate(swarm.Options{Seed: seed, Virtual: 15 * time.Second, Profile: "frozen"}))
	}
	if got := fmt.Sprintf("%.8x", hash.Sum(nil)); got != want {
		t.Errorf("checksum of the plans: got %s, want %s", got, want)
	}
}
