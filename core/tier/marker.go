package tier

import (
	"fmt"
	"math"
	"strings"

	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/storage"
)

// StartMarker records in the object store that the leader of Epoch has given up the records below
// Offset (rule R5).
type StartMarker struct {
	Offset record.Offset
	Epoch  record.LeaderEpoch
}

// markerPrefix sorts after the names of objects, so every listing of a partition ends with its
// markers.
const markerPrefix = "start/"

// Name returns the marker's name without the partition's prefix.
func (k StartMarker) Name() string { return fmt.Sprintf("%s%020d-%d", markerPrefix, k.Offset, k.Epoch) }

// ParseStartMarker is the inverse of Name. It returns false for any other name.
func ParseStartMarker(name string) (StartMarker, bool) {
	rest, isMarker := strings.CutPrefix(name, markerPrefix)
	f := nameFields{rest: rest}
	k := StartMarker{Offset: f.paddedOffset(), Epoch: record.LeaderEpoch(f.decimal(math.MaxInt32))}
	if !isMarker || !f.isValid() {
		return StartMarker{}, false
	}
	return k, true
}

// StartIn returns the log start offset that the marker implies for a log with these leader epochs.
// Records of a later epoch than the marker's were written after an unclean election, and stay.
func (k StartMarker) StartIn(epochs []storage.EpochStart) record.Offset {
	if mutant.On(mutant.MarkerOfAnyEpoch) {
		return k.Offset
	}
	for _, e := range epochs {
		if e.Epoch > k.Epoch {
			return min(k.Offset, e.Start)
		}
	}
	return k.Offset
}

// appliesTo reports whether a replica in the leader epoch may act on the marker. That excludes a
// successor's marker, and one of the same epoch that is ahead of the log. Either would keep deleting
// new records if the cluster was restored from a backup and uses its leader epochs a second time.
func (k StartMarker) appliesTo(epoch record.LeaderEpoch, start record.Offset) bool {
	return k.Epoch < epoch || k.Epoch == epoch && k.Offset <= start
}

// covers reports whether the marker allows the object's deletion.
func (k StartMarker) covers(o Object) bool {
	if mutant.On(mutant.DeletesAnyEpoch) {
		return o.End <= k.Offset
	}
	return o.End <= k.Offset && o.Epoch <= k.Epoch
}

// supersedes reports whether the marker makes another one redundant.
func (k StartMarker) supersedes(other StartMarker) bool {
	return k != other && k.Offset >= other.Offset && k.Epoch >= other.Epoch
}
