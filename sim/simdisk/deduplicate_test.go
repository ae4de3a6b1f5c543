package simdisk

import (
	"testing"

	"barnabas/core/env"
	"barnabas/core/task"
)

func TestDeduplicatedDisksStayIndependent(t *testing.T) {
	a, f := newMachineWithFile(t, 1, Ordered, 2)
	b, _ := newMachineWithFile(t, 2, Ordered, 2)
	want := render(b.machine)
	Deduplicate(a.machine, b.machine)
	pages := make(map[*page]bool)
	for _, r := range []*testMachine{a, b} {
		r.machine.forEachInode(func(f *inode) { pages[f.block(0)], pages[f.block(1)] = true, true })
	}
	if len(pages) != 2 {
		t.Errorf("distinct pages: got %d, want 2", len(pages))
	}
	// The second write would reuse the page that the first one replaces, if it were not shared.
	a.run(func(s *task.Task) {
		mustWait(t, s, f.WriteSync(filledBlocks(a.disk, 1, 'x'), 0))
		mustWait(t, s, f.WriteSync(filledBlocks(a.disk, 1, 'y'), env.BlockBytes))
	})
	if got := render(b.machine); got != want {
		t.Errorf("the other disk: got %s, want %s", got, want)
	}
}
