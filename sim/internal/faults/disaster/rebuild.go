package disaster

import (
	"path"
	"slices"
	"strings"

	"barnabas/sim/internal/checks/view"
	"barnabas/sim/simdisk"
)

// This file checks each disk operation of a rebuild of the journal (rule J40). A wrong order would
// otherwise show only after a power loss at that moment.

const (
	rebuildRequest = view.DataDir + "/rebuild-journal"
	journalPrefix  = view.DataDir + "/journal-"
	keptPrefix     = view.DataDir + "/rebuild-"
)

// rebuild follows one rebuild, which may take several processes.
type rebuild struct {
	node    *node
	before  []string // the files when the operator requested it
	damaged []string // the durable files of the damaged journal

	// In the current process:
	hasWritten  bool
	removedFrom []string // the partition directories that have lost a segment file
}

// watchRebuild must be called before the operator requests a rebuild.
func (n *node) watchRebuild() {
	if n.Disk.PeekFile(rebuildRequest, false) != nil {
		return
	}
	isOther := func(file string) bool { return !strings.HasPrefix(file, journalPrefix) }
	n.rebuild = &rebuild{node: n, before: n.Disk.Files(), damaged: slices.DeleteFunc(n.Disk.DurableFiles(), isOther)}
	n.Disk.OnProgress = n.rebuild.onProgress
}

func (r *rebuild) isInProgress() bool {
	return r != nil && r.node.Disk.PeekFile(rebuildRequest, false) != nil
}

func (r *rebuild) onStart() {
	if r != nil {
		r.hasWritten, r.removedFrom = false, nil
	}
}

func (r *rebuild) reportf(format string, arguments ...any) {
	r.node.disaster.reportf("RemainingCopyLost", "the rebuild of the journal "+format+" (rule J40)", arguments...)
}

// onLogLine checks that the losses are known before the first write.
func (r *rebuild) onLogLine(line string) {
	if strings.HasPrefix(line, "rebuilding the journal of") && r.isInProgress() && r.hasWritten {
		r.reportf("reports a loss after its first write: %s", line)
	}
}

func (r *rebuild) onProgress(p simdisk.Progress) {
	isWrite := p.Kind == simdisk.OpWriteAt || p.Kind == simdisk.OpWriteSync
	isRemoval := p.Kind == simdisk.OpRemove || p.Kind == simdisk.OpTruncate
	if p.Stage != simdisk.Submitted || !isWrite && !isRemoval || !r.isInProgress() {
		return
	}
	dir, isKeptFile := path.Dir(p.Path), strings.HasPrefix(p.Path, keptPrefix) && strings.Contains(p.Path, ".journal-")
	switch {
	case isKeptFile:
		r.reportf("changes %s with a %v", p.Path, p.Kind)
	case slices.Contains(r.damaged, p.Path) && !r.isKept(p.Path):
		r.reportf("changes %s with a %v, but the file has no other durable name", p.Path, p.Kind)
	case p.Kind == simdisk.OpRemove && isSegment(p.Path):
		r.removedFrom = append(r.removedFrom, dir)
	case isWrite && strings.HasSuffix(p.Path, ".log.deleted") && slices.Contains(r.removedFrom, dir):
		r.reportf("writes the new segment %s after it has removed an old one", p.Path)
	}
	r.hasWritten = r.hasWritten || isWrite && dir != view.DataDir
}

// isKept reports whether this rebuild has durably linked a file of the damaged journal to its new name.
func (r *rebuild) isKept(file string) bool {
	return slices.ContainsFunc(r.node.Disk.PeekFiles(), func(kept string) bool {
		isNewName := strings.HasPrefix(kept, keptPrefix) && strings.HasSuffix(kept, "."+path.Base(file))
		return isNewName && !slices.Contains(r.before, kept) && r.node.Disk.PeekFile(kept, true) != nil
	})
}
