package inspect

import (
	"fmt"
	"path"
	"strings"

	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/simdisk"
)

// OnDiskProgress records the end of a disk operation. It does nothing on a nil Recorder.
func (r *Recorder) OnDiskProgress(b *machine.Broker, p simdisk.Progress) {
	if r == nil || r.cluster == nil || p.Stage == simdisk.Submitted || r.hasEnded() {
		return
	}
	r.brokers[b.ID-1].disk.OnProgress(p)
	if r.now() >= r.From {
		r.add(Event{Kind: KindDisk, Text: describeDiskOperation(b.ID, &p), IsRoutine: true})
	}
	if p.Kind != simdisk.OpRemove && p.Kind != simdisk.OpRename {
		return
	}
	if _, isSegment := view.SegmentBase(p.Path); isSegment { // compaction ends with these operations
		s := &r.brokers[b.ID-1]
		s.rewritten = append(s.rewritten, path.Base(path.Dir(p.Path)))
	}
}

func describeDiskOperation(node int32, p *simdisk.Progress) string {
	operation := strings.Replace(p.Kind.String(), "folder", "directory", 1)
	if p.Kind == simdisk.OpWriteSync {
		operation = "write and sync"
	}
	text := fmt.Sprintf("disk %d: %s %s", node, operation, p.Path)
	if len(p.Memory) > 0 {
		text += fmt.Sprintf(", %d bytes at position %d", len(p.Memory), p.Offset)
	}
	switch {
	case p.Stage == simdisk.Interrupted:
		text += ", interrupted by a crash"
	case p.Err != nil:
		text += ", failed: " + p.Err.Error()
	}
	return text
}
