package blackbox

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	_ "barnabas/fuzz/seeded"
)

// Two brokers each lead alone, in histories of the metadata that use the same leader epochs. Whatever
// they write in those epochs, the first one's log must then become the second one's (rule S34).
func TestForkedLogsConverge(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var s script
		run := func(format string, arguments ...any) { s.runCommand(fmt.Sprintf(format, arguments...)) }
		write := func(leader int) {
			for range rapid.IntRange(0, 3).Draw(t, "batches") {
				run("produce at=%d v%d%s", leader, s.sent, rapid.SampledFrom([]string{"", " more"}).Draw(t, "second record"))
			}
		}
		run("cluster 2 min=1")
		run("elect 1")
		write(1)
		run("crash 1")
		run("crash 2")
		log, image, epochs := slices.Clip(s.log), s.image.Copy(), rapid.IntRange(1, 3).Draw(t, "epochs")
		for _, leader := range []int{1, 2} {
			s.log, s.image = log, *image.Copy()
			run("elect -1")
			run("isr %d", leader)
			run("start %d", leader)
			run("tick 200ms")
			for range epochs {
				run("elect %d", leader)
				write(leader)
			}
			if leader == 1 {
				run("crash 1")
			}
		}
		run("start 1")
		run("tick 3s")
		follower, leader := s.brokers[0].partition().Log, s.brokers[1].partition().Log
		if got, want := s.brokers[0].contents(follower), s.brokers[1].contents(leader); !slices.Equal(got, want) {
			t.Fatalf("follower's records: got %q, want %q", got, want)
		}
		for offset := range leader.End() {
			if got, want := follower.Epochs().At(offset), leader.Epochs().At(offset); got != want {
				t.Fatalf("follower's epoch at offset %d: got %d, want %d", offset, got, want)
			}
		}
	})
}
