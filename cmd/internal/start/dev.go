package start

import (
	"crypto/rand"
	"os"
	"path/filepath"

	"barnabas/core/config"
	"barnabas/core/event"
)

const devFlag = "--dev"

// devDefaults returns the configs that --dev changes unless they are set otherwise.
func devDefaults() (pairs []config.Pair) {
	for _, c := range [][2]string{
		{"durability", "replicated"},
		{"journal.segment.bytes", "2097152"}, // startup preallocates the first segment
		{"group.initial.rebalance.delay.ms", "0"},
		{"group.streams.initial.rebalance.delay.ms", "0"},
		{"offsets.topic.num.partitions", "1"},
		{"transaction.state.log.num.partitions", "1"},
		{"share.coordinator.state.topic.num.partitions", "1"},
	} {
		pairs = append(pairs, FlagPair(devFlag, c[0], c[1]))
	}
	return pairs
}

// newDevDir returns an unpredictable path in the temporary directory. The broker creates it.
func newDevDir() string { return filepath.Join(os.TempDir(), "barnabas-dev-"+rand.Text()[:16]) }

// beginDev logs what --dev means, and returns the function that removes its data directory.
func (f startFlags) beginDev(log *logger) (end func()) {
	if !f.dev {
		return func() {}
	}
	event.ProcessDevelopmentMode.Logf(log.summary,
		"development mode: no fsync, no rebalance delay, and the data directory is removed at exit")
	return func() {
		if err := os.RemoveAll(f.devDir); err != nil {
			event.ProcessTemporaryDirectoryKept.Logf(log.summary,
				"could not remove the temporary data directory: %v", err)
		}
	}
}
