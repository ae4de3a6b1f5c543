package quorum_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/quorum"
	"barnabas/core/simhook"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// A node reads its log once when it starts, and again when it learns what is committed. A record can
// become corrupt in between, when the voters have long trimmed it.
func TestRunningNodeReplacesACorruptRecordByASnapshot(t *testing.T) {
	for _, role := range []string{"observer", "voter", "voter without a readable donor"} {
		t.Run(role, func(t *testing.T) {
			w := newClusterWithSnapshots(t, 1, 3, 1500)
			leader := w.awaitLeader()
			node := w.voters[int(leader.id)%len(w.voters)]
			if role == "observer" {
				node = w.addObserver()
			} else {
				node.crash(false)
			}
			w.snapshotBytes = 0 // so that the node keeps its whole log
			node.start()
			var told []string
			for i := range 200 {
				leader.append(&told, fmt.Sprint("v", i))
				w.advance(50 * time.Millisecond)
			}

			// After a clean shutdown, the records are only in the segment file.
			isClosed := false
			node.machine.Do(func() {
				node.quorum.Stop()
				node.loop.Go("shut down", func(t *task.Task) { isClosed = node.dir.Close(t) == nil })
			})
			w.waitUntil("the node has shut down", func() bool { return isClosed })
			node.crash(false)
			for _, v := range w.voters {
				w.Network.Block(node.machine.Node, v.machine.Node)
				w.Network.Block(v.machine.Node, node.machine.Node)
			}
			node.limits = make(simhook.Knobs, simhook.KnobSequentialRead+1) // the read cache holds one small read
			node.limits[simhook.KnobColdRetained] = 1
			node.limits[simhook.KnobRead], node.limits[simhook.KnobSequentialRead] = 512, 512
			node.start()
			w.waitUntil("the node has read its log", func() bool { return node.quorum != nil })
			corruptFile(t, node.machine.Disk, "data/"+quorum.LogName+"/00000000000000000000.log")
			for _, v := range w.voters {
				w.Network.Unblock(node.machine.Node, v.machine.Node)
				w.Network.Unblock(v.machine.Node, node.machine.Node)
			}
			if role == "voter without a readable donor" {
				withholdSnapshots(w, node)
			}

			w.waitUntil("the node has applied all records", func() bool {
				return slices.Contains(recordValues(t, node.committed), "v199")
			})
			w.awaitLeader().append(&told, "later")
			w.waitUntil("the node follows again", func() bool {
				return slices.Contains(recordValues(t, node.committed), "later")
			})
			w.checkAgreement(told)
			if lines := strings.Join(node.logLines, "\n"); !strings.Contains(lines, "a voter's snapshot replaces") {
				t.Errorf("log: got %s, want a repair by a snapshot", lines)
			}

			node.crash(true)
			node.start()
			w.awaitLeader()
			if got := recordValues(t, node.committed); !slices.Equal(got, told) {
				t.Errorf("records after a restart: got %v, want %v", got, told)
			}
		})
	}
}

// withholdSnapshots makes the other voters' snapshots unreadable until the node reports its wait.
func withholdSnapshots(w *cluster, node *voter) {
	for _, v := range w.voters {
		if v != node {
			defer v.machine.Disk.Inject(simdisk.Rule{Kinds: simdisk.Of(simdisk.OpReadAt), Files: "0*.checkpoint"}).End()
		}
	}
	w.waitUntil("the node reports its wait", func() bool {
		return strings.Contains(strings.Join(node.logLines, "\n"), "waiting for the voters to repair the metadata: offset")
	})
}
