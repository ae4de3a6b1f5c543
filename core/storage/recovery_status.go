package storage

// ClosedCleanly reports whether the previous process shut down cleanly, and nothing was lost since.
// Only that proves that the logs are complete (rule S10).
func (d *Directory) ClosedCleanly() bool { return d.Recovered.Clean && d.NoLossDetected() }

// NoLossDetected reports whether recovery found no sign of loss: the directory was closed cleanly, or
// every acknowledgement waited for a sync, or the machine was not rebooted; and no log is corrupt.
// That is no proof, because a restored snapshot or a lost page cache may leave no sign.
func (d *Directory) NoLossDetected() bool {
	for _, l := range d.logs.All {
		if len(l.corrupt) > 0 {
			return false
		}
	}
	if d.Recovered.Clean || d.node.sameBoot && len(d.Recovered.Damaged) == 0 {
		return true
	}
	return d.node.weakestDurability() == Fsync && !d.Recovered.Fresh
}

// weakestDurability returns the weakest setting that the recovered journal was written under.
func (n *nodeState) weakestDurability() Durability {
	for _, durability := range n.pastDurability {
		if durability != Fsync {
			return durability
		}
	}
	return Fsync
}

// checkpointDurability returns the setting that a checkpoint names. Until this process has a broker epoch, what counts is what its predecessors
// promised: it may end before, and the next one is asked for the same.
func (d *Directory) checkpointDurability() Durability {
	if weakest := d.node.weakestDurability(); !d.node.registered && weakest != Fsync {
		return weakest
	}
	return d.options.Durability
}
