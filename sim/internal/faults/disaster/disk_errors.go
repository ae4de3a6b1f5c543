package disaster

import (
	"fmt"
	"maps"
	"slices"

	"barnabas/core/env"
	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/scenario"
	"barnabas/sim/simdisk"
)

// Recoveries, imports, rebuilds and exports have hundreds of disk operations that no other run
// executes. So in some disasters, the first operation from a place in the code may fail, or end the
// process. Each restart then gets a little further. A failed operation has no effect, so these faults
// release no record, except as in releaseUncopied.

// maxSiteFaults bounds the faults of one step of a disaster, and so its restarts.
const maxSiteFaults = 24

// siteFaults is the state of those faults.
type siteFaults struct {
	oneIn int // of the new call sites gets a fault
	left  int
}

// beginSiteFaults may start faults, for which all call sites are new again.
func (d *disaster) beginSiteFaults() {
	d.sites = siteFaults{oneIn: 2 << d.Below(5), left: scenario.Pick(d, 0, maxSiteFaults/len(d.nodes))}
	var disks []*simdisk.Machine
	for _, n := range d.nodes {
		disks = append(disks, n.Disk)
	}
	isActive := func() bool { return d.sites.left > 0 }
	nemesis.OnNewCallSites(disks, isActive, func(i int, kind simdisk.Kind) { d.onNewCallSite(d.nodes[i], kind) })
}

// endSiteFaults returns once no process is about to end because of a fault.
func (d *disaster) endSiteFaults() {
	d.sites.left = 0
	d.sleep(pollInterval)
}

func (d *disaster) onNewCallSite(n *node, kind simdisk.Kind) {
	if n.process == nil || !d.OneIn(d.sites.oneIn) { // the operator's tools are spared
		return
	}
	d.sites.left--
	d.origin.Probe("disaster-call-site")
	if d.OneIn(4) {
		process, cutsPower := n.process, d.countsOnlySynced && d.OneIn(2)
		d.world.Kernel.At(d.now(), func() { // outside the node's step
			if n.process == process {
				n.kill(cutsPower)
				d.waitingSince = d.now()
			}
		})
		return
	}
	errs := nemesis.DocumentedErrors(kind)
	if kind == simdisk.OpReadAt { // this error means that the block is lost, which is damage
		errs = slices.DeleteFunc(errs, func(err error) bool { return err == env.ErrIO })
	}
	err := scenario.Pick(d, errs...)
	n.tracef("gets the error %q from a %v", err, kind)
	n.Disk.Inject(simdisk.Rule{Effect: simdisk.FailBefore, Error: err, Times: 1, Until: d.now() + 1})
	n.hadDiskError = true
}

// releaseUncopied no longer requires the records that a damaged node has found outside its journal,
// and could not set aside because a fault made its disk full. A start needs no free space (rule J15).
func (n *node) releaseUncopied(line string) {
	var first, last int64
	var log string
	_, err := fmt.Sscanf(line, "uncommitted offsets %d to %d of %s are truncated without a copy", &first, &last, &log)
	if err != nil || !n.hadDiskError || !n.wasDamaged {
		return
	}
	maps.DeleteFunc(n.disaster.required, func(id recordID, _ requirement) bool {
		return id.log == log && first <= id.offset && id.offset <= last
	})
}
