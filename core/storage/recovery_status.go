package storage

// ClosedCleanly reports whether the previous process shut down cleanly, and nothing was lost since.
// Only that proves that the logs are complete (rule S10).
func (d *Directory) ClosedCleanly() bool { return d.Recovered.Clean && d.NoLossDetected() }

// NoLossDetected reports whether recovery found no sign of data loss: the shutdown was clean, every
// acknowledgment waited for a sync, or the machine did not reboot. This is not proof, because a
// restored disk snapshot or a lost page cache may leave no trace. A corrupt range that Repair can
// restore is no such sign, because the log knows what it lacks.
func (d *Directory) NoLossDetected() bool {
	for _, l := range d.logs.All {
		if l.NeedsBootstrap() {
			return false
		}
	}
	if d.Recovered.Clean || d.node.sameBoot && len(d.Recovered.Damaged) == 0 {
		return true
	}
	return d.node.weakestDurability() == Fsync && !d.Recovered.Fresh
}

// weakestDurability returns the weakest durability that the recovered journal was written under.
func (n *nodeState) weakestDurability() Durability {
	for _, durability := range n.pastDurability {
		if durability != Fsync {
			return durability
		}
	}
	return Fsync
}

// checkpointDurability returns the durability to record in a checkpoint. Until this process has a
// broker epoch, that is the durability of earlier processes: this one may exit before it registers,
// and the next must then report the same.
func (d *Directory) checkpointDurability() Durability {
	if weakest := d.node.weakestDurability(); !d.node.registered && weakest != Fsync {
		return weakest
	}
	return d.options.Durability
}
