package disaster

import (
	"path"
	"slices"
	"strings"
	"time"

	"barnabas/core/env"
	"barnabas/core/storage"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/scenario"
	"barnabas/sim/simdisk"
)

// strike ends some nodes and damages their disks. The victims share the kinds of damage and the
// affected logs, so that the damage of several replicas meets.
func (d *disaster) strike() {
	victims := d.nodes
	if d.OneIn(2) {
		victims = scenario.Some(d, d.nodes)
	}
	switch d.Below(5) {
	case 0, 1:
		d.beginSiteFaults()
		d.stop(victims...)
		d.endSiteFaults()
	case 2:
		d.cutPower(d.nodes)
	default:
		for _, n := range victims {
			n.kill(d.OneIn(2))
			d.sleep(scenario.Pick(d, 0, 0, 20*time.Millisecond, 3*time.Second))
		}
	}
	d.abandonWrites()
	checkDamagedDumps := func() {}
	if d.OneIn(3) {
		checkDamagedDumps = victims[0].checkDumpsBeforeDamage()
	}

	dirs := []string{logName(plainTopic, 0), logName(compactedTopic, 0), view.MetadataLogName}
	for range 2 {
		dirs = append(dirs, path.Base(path.Dir(d.pickFile(victims[0], isSegment))))
	}
	dirs = scenario.Some(d, dirs)
	isInDirs := func(file string) bool { return slices.Contains(dirs, path.Base(path.Dir(file))) }
	damageSegments := d.damageFiles(6, func(file string) bool { return isInDirs(file) && isSegment(file) })
	kinds := scenario.Shuffled(d, []func(*node){
		damageSegments, damageSegments, damageSegments, d.damageFiles(6, isInDirs),
		d.damageFiles(2, func(file string) bool { return path.Dir(file) == view.DataDir }),
		d.damageFiles(3, isJournal), d.loseRootFile, d.loseDisk, d.restoreBackup,
	})[:d.Between(1, 3)]
	if d.OneIn(8) {
		kinds[0] = d.restoreJournal
	}
	for _, n := range victims {
		for range d.Between(1, 2) {
			scenario.Pick(d, kinds...)(n)
		}
	}
	if len(d.nodes) == 1 && !d.OneIn(3) {
		scenario.Pick(d, d.loseJournal, d.loseCheckpoints, d.damageFiles(6, isJournal), d.damageFiles(6, isJournal))(d.nodes[0])
	}
	checkDamagedDumps()
	for _, n := range victims {
		if d.OneIn(6) {
			n.relocate()
		}
	}
	d.countsOnlySynced = d.OneIn(2)
	for at := d.now(); d.countsOnlySynced && d.OneIn(2); {
		at = at.Add(time.Duration(d.Between(1, 100<<d.Below(8))) * time.Millisecond)
		d.powerCuts = append(d.powerCuts, at)
	}
}

func (d *disaster) abandonWrites() {
	d.isWriting = false
	d.client.Crash(false)
	d.clientEnv = d.client.Start()
}

// restoreCluster follows "Copy the data directories" in docs/BACKUP.md, with snapshots.
// It reports whether the nodes must notice that by themselves, because they have copies of the files.
func (d *disaster) restoreCluster() (isCopy bool) {
	d.origin.Probe("disaster-cluster-restored")
	d.cutPower(d.nodes)
	d.abandonWrites()
	which := d.Below(len(d.nodes[0].backups))
	d.tracef("all nodes are restored from backup %d", which)
	isCopy = d.OneIn(2)
	for _, n := range d.nodes {
		n.Disk.Restore(n.backups[which])
		location, _ := n.Disk.Bytes(view.DataDir + "/" + env.LocationFile)
		isCopy = isCopy && len(location) > 0 // a backup may precede that file
	}
	d.releaseDestroyed()
	if !isCopy {
		d.recoverQuorum() // recover-directory is the same code
		return false
	}
	d.origin.Probe("disaster-cluster-copied")
	for _, n := range d.nodes {
		n.relocate()
	}
	return true
}

// relocate makes the files of a stopped node a copy.
func (n *node) relocate() {
	n.tracef("has its files copied to another directory")
	n.Disk.SetLocation("copy")
}

func isJournal(file string) bool { return strings.HasPrefix(file, journalPrefix) }

func (d *disaster) loseJournal(n *node) {
	n.tracef("loses its journal")
	n.removeFiles(journalPrefix)
}

func (d *disaster) loseCheckpoints(n *node) {
	for _, file := range n.Disk.Files() {
		if view.KindOfFile(file) == "checkpoint" {
			d.damageFile(n, file)
		}
	}
}

// loseRootFile removes one of the small files beside the journal. Without the mark of a clean shutdown,
// the directory is one in which Apache Kafka has crashed.
func (d *disaster) loseRootFile(n *node) {
	file := scenario.Pick(d, cleanShutdownFile, cleanShutdownFile, view.DataDir+"/"+storage.LastRunFile, view.DataDir+"/"+storage.CommitMarkFile)
	n.tracef("loses %s", file)
	n.Disk.Remove(file)
}

func (d *disaster) cutPower(nodes []*node) {
	for _, n := range nodes {
		n.kill(true)
	}
}

func (d *disaster) loseDisk(n *node) {
	n.tracef("loses its disk")
	n.Disk.Restore(simdisk.Snapshot{})
	n.isNew = true
}

func (d *disaster) restoreBackup(n *node) {
	which := d.Below(len(n.backups))
	n.tracef("is restored from backup %d", which)
	n.Disk.Restore(n.backups[which])
	n.isNew = false
	clear(n.undamaged)
}

// restoreJournal restores only the journal's files from the last backup.
func (d *disaster) restoreJournal(n *node) {
	const prefix = view.DataDir + "/journal-"
	n.tracef("gets the journal of its last backup")
	current := n.Disk.LiveSnapshot()
	n.Disk.Restore(n.backups[len(n.backups)-1])
	files := slices.DeleteFunc(n.Disk.Files(), func(file string) bool { return !strings.HasPrefix(file, prefix) })
	var contents [][]byte
	for _, file := range files {
		p, _ := n.Disk.Bytes(file)
		contents = append(contents, slices.Clone(p))
	}
	n.Disk.Restore(current)
	n.removeFiles(prefix)
	for i, file := range files {
		_ = n.Disk.Create(file, contents[i]) // other damage may have removed the directory
	}
}

func isSegment(file string) bool { return view.KindOfFile(file) == "segment" }

// pickFile returns a random file that matches, or "".
func (d *disaster) pickFile(n *node, matches func(file string) bool) string {
	files := slices.DeleteFunc(n.Disk.Files(), func(file string) bool { return !matches(file) })
	if len(files) == 0 {
		return ""
	}
	return scenario.Pick(d, files...)
}

// damageFiles returns a fault that damages up to most of the matching files.
func (d *disaster) damageFiles(most int, matches func(file string) bool) func(*node) {
	return func(n *node) {
		for range d.Between(1, most) {
			if file := d.pickFile(n, matches); file != "" {
				d.damageFile(n, file)
			}
		}
	}
}

func (d *disaster) damageFile(n *node, file string) {
	d.noteUndamaged(n, path.Dir(file))
	target := simdisk.Target{Path: file}
	if blocks := n.Disk.Blocks(file); len(blocks) > 0 {
		target = scenario.Pick(d, blocks...)
	}
	at := target.Block * env.BlockBytes
	how := scenario.Pick(d, "rot", "rot", "rot", "unreadable", "misdirected write", "truncation", "removal", "directory removal")
	n.tracef("has damage (%s) in block %d of %s", how, target.Block, file)
	n.wasDamaged = true
	switch how {
	case "rot":
		n.Disk.Rot(target, scenario.Pick(d, simdisk.FlipBit, simdisk.FlipBit, simdisk.ZeroSector, simdisk.ZeroBlock, simdisk.Noise))
	case "unreadable":
		n.Disk.Unreadable(target)
	case "misdirected write":
		n.hadMisdirectedMetadata = n.hadMisdirectedMetadata || path.Base(path.Dir(file)) == storage.MetadataDir
		other, _ := n.Disk.Bytes(d.pickFile(n, isSegment))
		other = other[d.Below(len(other)/env.BlockBytes+1)*env.BlockBytes:]
		n.Disk.Rewrite(file, func(p []byte) []byte {
			block := p[min(at, len(p)):min(at+env.BlockBytes, len(p))]
			clear(block[copy(block, other):])
			return p
		})
	case "truncation":
		n.Disk.Rewrite(file, func(p []byte) []byte { return p[:d.Below(min(len(p), at+env.BlockBytes)+1)] })
	case "removal":
		n.Disk.Remove(file)
	case "directory removal":
		prefix := path.Dir(file) + "/"
		if path.Dir(file) == view.DataDir {
			prefix += "journal-0" // all segments of the journal; loseDisk takes the whole directory
		}
		n.removeFiles(prefix)
		n.Disk.Remove(strings.TrimSuffix(prefix, "/"))
	}
}

func (n *node) removeFiles(prefix string) {
	for _, file := range n.Disk.Files() {
		if strings.HasPrefix(file, prefix) {
			n.Disk.Remove(file)
		}
	}
}
