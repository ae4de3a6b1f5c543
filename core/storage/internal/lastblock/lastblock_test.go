package lastblock

import (
	"bytes"
	"testing"

	"barnabas/core/env"
)

// syncedBlock returns a block whose three bytes are synced, and stored in a checkpoint.
func syncedBlock() *Block {
	b := &Block{}
	b.MarkWritten([]byte("abc"), false)
	b.MarkSynced(b.Share())
	return b
}

func TestWritesWaitUntilRecoveryHasTheBlock(t *testing.T) {
	const earlierBlock = env.BlockBytes + 2
	load := func(b *Block) {
		b.Load([]byte("xy"), false)
		b.MarkSynced(b.Written())
	}
	for name, c := range map[string]struct {
		change func(*Block)
		want   copyState
	}{
		"truncated within the block":    {func(b *Block) { b.TruncateSynced(2, 2) }, restorable},
		"truncated to a block boundary": {func(b *Block) { b.TruncateSynced(0, env.BlockBytes) }, restorable},
		"truncated to an earlier block": {func(b *Block) { b.TruncateSynced(0, earlierBlock) }, awaitingCheckpoint},
		"loaded, and truncated again": {func(b *Block) {
			b.TruncateSynced(0, earlierBlock)
			load(b)
			b.TruncateSynced(1, earlierBlock-1)
		}, awaitingCheckpoint},
		"loaded and checkpointed": {func(b *Block) {
			b.TruncateSynced(0, earlierBlock)
			load(b)
			b.MarkCheckpointed()
		}, restorable},
		"continued in another file": {func(b *Block) {
			b.TruncateSynced(0, earlierBlock)
			b.BeginBlock()
		}, unsaved},
		"released":                 {(*Block).Release, unsaved},
		"opened with the copy":     {func(b *Block) { b.Open(3) }, restorable},
		"opened without the copy":  {func(b *Block) { b.Reset(); b.Open(3) }, unsaved},
		"replayed without a block": {func(b *Block) { b.MarkSynced(nil); b.Replay(false); b.Open(3) }, awaitingCheckpoint},
	} {
		b := syncedBlock()
		c.change(b)
		if b.state != c.want {
			t.Errorf("%s: state: got %d, want %d", name, b.state, c.want)
		}
	}
}

func TestWritesLeaveReferencedCopiesUnchanged(t *testing.T) {
	for name, refer := range map[string]func(*Block) (copied []byte, isPinned bool){
		"a sync":          func(b *Block) ([]byte, bool) { return b.Share(), false },
		"a checkpoint":    func(b *Block) ([]byte, bool) { return b.Written(), true },
		"the synced copy": func(b *Block) ([]byte, bool) { b.MarkSynced(b.Written()); return b.Synced(), false },
	} {
		b := &Block{}
		b.MarkWritten([]byte("abc"), false)
		copied, isPinned := refer(b)
		b.MarkWritten([]byte("xy"), isPinned)
		if !bytes.Equal(copied, []byte("abc")) {
			t.Errorf("%s: got %q, want abc", name, copied)
		}
	}
}

func TestValidateFindsEachFault(t *testing.T) {
	ends := Ends{Written: 3, Synced: 3}
	if err := syncedBlock().Validate(ends); err != nil {
		t.Fatal(err)
	}
	for name, change := range map[string]func(*Block, *Ends){
		"short written copy": func(_ *Block, e *Ends) { e.Written, e.HasUnsynced = 4, true },
		"short synced copy":  func(_ *Block, e *Ends) { e.Synced = 4 },
		"different copies":   func(b *Block, _ *Ends) { b.Load([]byte("abd"), false) },
		"unprotected block":  func(b *Block, _ *Ends) { b.MarkSynced(nil) },
		"rewritten block":    func(b *Block, e *Ends) { b.Release(); e.HasUnsynced = true },
	} {
		b, e := syncedBlock(), ends
		change(b, &e)
		if b.Validate(e) == nil {
			t.Errorf("%s: got no error", name)
		}
	}
}
