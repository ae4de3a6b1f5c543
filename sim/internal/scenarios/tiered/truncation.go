package tiered

import (
	"strings"
	"time"

	"barnabas/core/simhook"
	"barnabas/sim/scenario"
	"barnabas/sim/simstore"
)

// truncationSetup also allows a running replica to truncate below its high watermark, which an
// unclean election demands of it.
func truncationSetup(d *scenario.Draws) scenario.Setup {
	s := unclean(separateController())
	s.AllowedViolations = append(s.AllowedViolations, "HighWatermarkMonotone")
	return withStore(d, withLimit(s, simhook.KnobObjectBytes, simhook.KnobObjectBytes.Default()))
}

// playTruncation makes a replica with a short log the leader, so that the other replica must
// truncate records that it has uploaded or is uploading.
func playTruncation(r *scenario.Run) {
	h := newHarness(r)
	ids := scenario.Shuffled(h, h.Brokers())
	t := &truncation{harness: h, ahead: ids[0], behind: ids[1]}
	t.long = h.createTopicOn("truncated", [][]int32{ids[:2]}, tieredConfig, "false")[0]
	h.writeSegments(t.long, h.Between(3, 5))
	t.short = t.long.clone()
	h.Stop(t.behind)
	h.Settle()
	h.writeSegments(t.long, h.Between(2, 3))
	h.runOneOf(t.truncateWithinObject, t.truncateWithinObject, t.truncateDuringUpload)
	h.Calm()
	h.writeSegments(t.short, 1)
	h.setConfig(t.short, localBytesConfig, "0")
	h.awaitEvicted(t.short)
	h.checkLog(t.short)
	h.checkEpochs(t.short)
}

// truncation has a partition's two replicas and their histories.
type truncation struct {
	*harness
	ahead, behind int32
	long, short   *partition
}

// truncateWithinObject uploads the long history as one object, and evicts a part of it. While no
// further upload succeeds, that object is the only source of those records for its replica.
func (t *truncation) truncateWithinObject() {
	kept := scenario.Pick(t, 0, t.long.bytesIn(t.short.end, t.long.end)+segmentBytes)
	t.setConfig(t.long, localBytesConfig, itoa(kept))
	t.setConfig(t.long, tieredConfig, "true")
	t.Within(scenario.RecoveryTimeout, func() string { return unless(t.localStart(t.long) > 0, "%v is not evicted", t.long) })
	t.Sleep(taskInterval)
	uploads := t.hold(isUpload)
	t.End(t.ahead)
	t.Start(t.behind)
	t.electUnclean(t.short)
	t.writeSegments(t.short, t.Below(5))
	t.Start(t.ahead)
	t.Calm()
	t.lead(t.short, t.ahead)
	t.checkLog(t.short)
	t.readToEnd(&consumer{partition: t.short, broker: t.ahead, maxBytes: 1 << 20})
	uploads.release()
}

// truncateDuringUpload delays the first disk read of an upload until its log has another
// history. The upload begins once the topic object is stored.
func (t *truncation) truncateDuringUpload() {
	// With this slowdown, opening a file takes less than slowTime and reading it less than
	// readTime.
	const slowdown, slowTime, readTime = 150_000, 2500 * time.Millisecond, 15 * time.Second
	t.Stop(t.ahead) // so that the upload must read the segment files
	t.Start(t.ahead)
	t.Settle()
	topicObject := t.hold(func(r *simstore.Request) bool {
		return r.Op == simstore.OpPut && strings.Contains(r.Name, "/topics/")
	})
	t.setConfig(t.long, tieredConfig, "true")
	t.awaitHeld(topicObject, "the topic object")
	t.Step("the disk of broker %d delays an upload", t.ahead)
	t.Slow(t.ahead, slowdown, slowTime)
	topicObject.release()
	t.Sleep(slowTime)
	t.Freeze(t.ahead)
	t.Start(t.behind)
	t.electUnclean(t.short)
	t.setConfig(t.short, localBytesConfig, "-2") // so that the old leader truncates and need not bootstrap
	t.writeSegments(t.short, 3)
	t.Thaw(t.ahead)
	t.Sleep(readTime - slowTime)
}
