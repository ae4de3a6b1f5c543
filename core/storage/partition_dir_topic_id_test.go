package storage

import (
	"bytes"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/storage/internal/segment"
	"barnabas/sim/simdisk"
)

func TestLostTopicIDIsWrittenAgain(t *testing.T) {
	const path = "data/t-2/" + segment.PartitionMetadataFile
	restartWithEmptyFile := func(w *rebuildWorkload) {
		w.crash(simdisk.PowerLoss)
		w.replaceFile(path, []byte{})
		w.mustOpen()
	}
	for name, story := range map[string]func(*rebuildWorkload){
		"idle after a crash": func(w *rebuildWorkload) {
			restartWithEmptyFile(w)
			w.advance(time.Minute)
		},
		"clean stop after a crash": func(w *rebuildWorkload) {
			restartWithEmptyFile(w)
			_ = w.stop() // a failure leaves the file empty
		},
		"a full disk interrupts the replacement of a compacted log's directory": func(w *rebuildWorkload) {
			for file := range w.contentsOf("data/t-2/") {
				w.machine.Remove(file)
			}
			w.machine.Remove("data/t-2")
			w.machine.Inject(simdisk.Rule{
				Kinds: simdisk.Of(simdisk.OpWriteAt), Files: segment.PartitionMetadataFile, Times: 1, Error: env.ErrNoSpace,
			})
			w.step(func() {
				w.directory.files.closeIdle(true)
				w.produce(w.logs[compactedPartition], 0, 20)
			})
			w.checkpoint()
		},
	} {
		w := newRebuildWorkload(0)
		l := w.logs[compactedPartition]
		for l.compaction.generation == 0 {
			w.run(30)
			w.checkpoint()
		}
		story(w)
		if got, _ := w.machine.DurableBytes(path); !bytes.Equal(got, segment.EncodePartitionMetadata(l.TopicID)) {
			t.Errorf("%s: got %q, want the topic ID", name, got)
		}
	}
}
