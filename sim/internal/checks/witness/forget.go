package witness

import (
	"strings"

	"barnabas/core/task"
	"barnabas/linearizability"
	"barnabas/sim/internal/checks/ledger"
)

// ForgetFrom records that a fault may have lost the partition's records from the offset on, as the
// guarantees allow. It removes what the history has observed of them: their sends get an unknown
// outcome, and polls and offset queries end at the offset. Consumers beyond it must seek.
func (w *Witness) ForgetFrom(p ledger.Partition, offset int64) {
	w.hasForgotten = true
	partition, ok := w.partitions[p]
	if !ok {
		return
	}
	base := w.batchBase(partition, offset)
	for i := range w.history.Operations {
		o := &w.history.Operations[i]
		if o.Partition != partition || o.Outcome != linearizability.OK {
			continue
		}
		switch o.Kind {
		case linearizability.Send:
			if o.Offset+int64(o.Count) > offset {
				o.Outcome, o.Offset, o.Return = linearizability.Unknown, -1, linearizability.Never
			}
		case linearizability.Poll:
			o.Offset, o.Runs = min(o.Offset, offset), runsBelow(o.Runs, base)
		case linearizability.Latest, linearizability.Earliest:
			o.Offset = min(o.Offset, offset)
		default:
		}
	}
}

// ForgetRegistersSince records that the registers with the key prefix may have lost what was written
// since the given time. The operations that have returned since then get an unknown outcome. It reports
// whether there were any.
func (w *Witness) ForgetRegistersSince(prefix string, since task.Instant) (found bool) {
	for i := range w.history.Operations {
		o := &w.history.Operations[i]
		if o.Register != nil && o.Outcome == linearizability.OK && o.Return >= int64(since) && strings.HasPrefix(o.Register.Key, prefix) {
			o.Outcome, o.Return, found = linearizability.Unknown, linearizability.Never, true
		}
	}
	return found
}

// HasForgotten reports whether ForgetFrom was called, for any partition.
func (w *Witness) HasForgotten() bool { return w.hasForgotten }

// batchBase returns the base offset of the batch that was read at the offset, or else the offset. A
// log can restart inside a batch, at a start offset that DeleteRecords has synced.
func (w *Witness) batchBase(partition uint32, offset int64) int64 {
	for _, poll := range w.history.Operations {
		for _, r := range poll.Runs {
			if poll.Partition != partition || offset < r.Offset || offset >= r.Offset+int64(r.Count) {
				continue
			}
			value := r.First + linearizability.Value(offset-r.Offset)
			for _, o := range w.history.Operations {
				if o.Kind == linearizability.Send && o.Partition == partition && o.First <= value && value < o.First+linearizability.Value(o.Count) {
					return offset - int64(value-o.First)
				}
			}
			return offset
		}
	}
	return offset
}

// runsBelow removes the records at and after the offset.
func runsBelow(runs []linearizability.Run, offset int64) []linearizability.Run {
	kept := runs[:0]
	for _, r := range runs {
		if r.Offset < offset {
			r.Count = int32(min(int64(r.Count), offset-r.Offset))
			kept = append(kept, r)
		}
	}
	return kept
}
