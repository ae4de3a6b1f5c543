package records

// The model knows which segments retention gives up: the oldest, as long as each is too old or the log is large enough without it.

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/sim/scenario"
)

const (
	retentionCheck = 20 * time.Millisecond // log.retention.check.interval.ms
	retentionLook  = 3 * retentionCheck    // retention has looked at every log after so long
)

func retentionSetup(d *scenario.Draws) scenario.Setup {
	return mostlyOne(d).With("log.retention.check.interval.ms", text(retentionCheck.Milliseconds()), "log.cleaner.enable", "false")
}

// retention writes records of all ages, changes the limits, and sets the clocks ahead. After each step the start must be exactly the model's.
func retention(r *scenario.Run) {
	w := newWorld(r)
	t := w.makeTopic("expiring", w.Between(1, 2), "internal.segment.bytes", text(w.Between(smallBytesMax, 2000)), "file.delete.delay.ms", "50",
		"segment.ms", text(int64(w.Between(1, 4))*tick), "retention.ms", scenario.Pick(w, "-1", ticksAndAHalf(2), ticksAndAHalf(4)), "retention.bytes", "-1")
	w.draw = w.batchOfAnyAge
	for range 45 {
		w.act(
			action{24, w.writeAny},
			action{4, w.passTick},
			action{4, func() { w.changeRetention(t) }},
			action{3, func() { w.boundBytes(w.anyPartition()) }},
			action{2, w.deleteRecords},
			action{2, w.shake},
		)
		w.checkRetention()
	}
	w.checkAll()
	w.listOffsets()
	w.awaitRemoval(w.anyPartition())
	w.deleteTopic(t)
	scenario.Pick(w, w.expireSoon, w.expireTimeless)()
}

// batchOfAnyAge draws a batch with keys. It may fill the active segment to the byte, or be just as much newer than that as it may be, or one more.
func (w *world) batchOfAnyAge(p *partition) *scenario.Batch {
	if s := p.active(); s != nil {
		room, latest := p.number("internal.segment.bytes")-s.size, s.first+p.number("segment.ms")
		switch kind := w.Below(6); {
		case kind == 0 && room > 2*headerBytes:
			return w.sized(room+int64(w.Below(2)), s.first)
		case kind == 1 && latest < w.Wall()+2*tick:
			return w.sized(3*headerBytes, latest+int64(w.Below(2)))
		}
	}
	b := w.batchOf(w.Between(1, 3), func() int64 { return w.Wall() - tick*scenario.Pick[int64](w, -1, 0, 0, 0, 1, 1, 2, 3, 5) })
	for i := range b.Records {
		b.Records[i].Key = []byte("k")
	}
	return b
}

func (w *world) changeRetention(t *topic) {
	switch w.Below(6) {
	case 0:
		w.set(t, "cleanup.policy", "delete", "compact", "compact,delete")
	case 1:
		w.set(t, "segment.ms", text(tick), text(2*tick), text(100*tick))
	case 2:
		w.set(t, "internal.segment.bytes", text(w.Between(smallBytesMax, 2000)))
	case 3:
		w.set(t, "retention.bytes", "-1")
	default:
		w.set(t, "retention.ms", "-1", ticksAndAHalf(w.Below(5)), ticksAndAHalf(w.Below(5)))
	}
}

// boundBytes sets retention.bytes to what the log has without some of its segments, or to one more.
func (w *world) boundBytes(p *partition) {
	if len(p.segments) > 0 {
		w.set(p.topic, "retention.bytes", text(p.bytesFrom(p.segments[w.Below(min(len(p.segments), 2))].end)+int64(w.Below(2))))
	}
}

// expire moves the start as retention does at this time.
func (p *partition) expire(now int64) {
	age, size := p.number("retention.ms"), p.number("retention.bytes")
	for p.deletes() && len(p.segments) > 0 {
		s := p.segments[0]
		if isOld, isSpare := age >= 0 && now-s.newest > age, size >= 0 && p.bytesFrom(s.end) >= size; !isOld && !isSpare {
			return
		}
		p.moveStart(s.end)
	}
}

func (w *world) checkRetention() {
	w.Sleep(retentionLook)
	for _, p := range w.partitions() {
		before := fmt.Sprintf("%v with %v at %d, of the segments %+v", p, p.settings, w.Wall(), p.segments)
		p.expire(w.Wall())
		got := []int64{w.Offset(p.name, p.index, scenario.Earliest, false), w.size(p)}
		scenario.Same(w.Run, "start and size of "+before, got, []int64{p.start, p.bytesFrom(0)})
	}
}

// awaitRemoval deletes all records of a partition, and waits until its leader has no files with any. Files that were renamed for deletion before are
// not judged: a power loss may have brought them back.
func (w *world) awaitRemoval(p *partition) {
	disk := w.Disk(w.leader(p))
	before := disk.Names(p.folder())
	w.set(p.topic, "cleanup.policy", "delete")
	w.checkRetention()
	w.deleteUpTo([]*partition{p}, func(*partition) int64 { return scenario.End })
	w.Within(scenario.Patience, func() string {
		for _, name := range disk.Names(p.folder()) {
			content, _ := disk.Bytes(p.folder() + "/" + name)
			if len(content) > 0 && (strings.HasSuffix(name, ".log") || strings.HasSuffix(name, ".log.deleted") && !slices.Contains(before, name)) {
				return fmt.Sprintf("%v has no records, and still has the file %s", p, name)
			}
		}
		return ""
	})
}

// expireSoon lets a record grow old by the time that really passes.
func (w *world) expireSoon() {
	age := int64(w.Between(300, 900))
	p := w.makeTopic("soon", 1, "retention.ms", text(age)).partitions[0]
	b := w.Values("short-lived")
	w.write(p, b)
	w.Sleep(time.Duration(b.Records[0].Time+age-w.Wall())*time.Millisecond - retentionLook)
	w.checkEnds(p)
	w.Sleep(retentionLook)
	w.checkRetention()
}

// expireTimeless has segments without timestamps roll and expire by the times at which they were written, which a clean stop keeps.
func (w *world) expireTimeless() {
	p := w.makeTopic("timeless", 1, "retention.ms", ticksAndAHalf(2), "segment.ms", ticksAndAHalf(1)).partitions[0]
	// The batches at ticks 0 and 1 share a segment, and so do those at 2 and 3. Each segment goes three ticks after its last batch.
	for now, start := range []int64{0, 0, 0, 0, 2, 2, 4} {
		if now < 4 {
			w.write(p, w.sized(2*headerBytes, noTime))
		}
		if len(w.Brokers()) == 1 && w.OneIn(4) {
			w.Stop(1)
			w.Start(1)
			w.Calm()
		}
		w.Sleep(retentionLook)
		p.moveStart(start)
		w.checkEnds(p)
		w.passTick()
	}
}
