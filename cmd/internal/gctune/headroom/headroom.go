// Package headroom lets a small heap grow by about 32 MiB between two collections, unless GOGC or
// GOMEMLIMIT is set. A command that streams records keeps only a few MiB, and would otherwise spend up
// to a third of its CPU on collecting. A broker and the simulator replace the rule with their own.
//
// It takes effect on import, and imports little, so that it runs before the initializers of the
// libraries, which allocate enough to start a collection.
package headroom

import (
	"os"

	"barnabas/cmd/internal/gctune"
)

const headroomBytes = 32 << 20

func init() {
	if os.Getenv("GOGC") == "" && os.Getenv("GOMEMLIMIT") == "" {
		gctune.Follow(func(liveBytes, _ uint64) int { return 100 * int(max(headroomBytes/max(liveBytes, 4<<20), 1)) })
	}
}
