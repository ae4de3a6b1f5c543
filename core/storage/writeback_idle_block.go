package storage

import (
	"barnabas/core/mutant"
	"barnabas/core/simhook"
)

// The copy of a log's last block takes up to 4 KiB of memory and of each checkpoint file, which
// with 100,000 logs is most of both. The copy is needed only while the block may be rewritten. So
// once the state is large, an idle log releases it if its file is synced and has its exact size:
// neither sealing nor an export then touches the block. The next writeback reads the block from the
// file, and waits until a checkpoint has it again (rule J10).

// releasesIdleBlocks reports whether the state has outgrown a checkpoint interval.
func (d *Directory) releasesIdleBlocks() bool {
	return d.changes.size.packed > d.stateScale()
}

// releaseIdleBlock drops the copies of the last block, if the log is idle and nothing needs them.
// Requires: no checkpoint is being encoded or written.
func (wb *logWriteback) releaseIdleBlock() {
	l := wb.log
	isSynced := l.offsets.SyncedEnd() == l.End()
	if !l.directory.releasesIdleBlocks() || !isSynced || !l.lastBlock.MayRelease() {
		return
	}
	l.lastBlock.Release()
	if mutant.On(mutant.ReleasedBlockRewritten) {
		l.lastBlock.Reset()
	}
	l.markChanged()
	l.directory.env.Probe.Hit(simhook.ProbeLastBlockReleased)
}

// restoreIdleBlock makes writeback wait for a checkpoint of the block that was just read from the
// file.
func (wb *logWriteback) restoreIdleBlock() {
	l := wb.log
	if l.lastBlock.IsReleased() && !l.large.verifying {
		l.lastBlock.Reclaim()
		l.markChanged()
		l.directory.countAwaitingLog()
		l.directory.env.Probe.Hit(simhook.ProbeLastBlockReloaded)
	}
}
