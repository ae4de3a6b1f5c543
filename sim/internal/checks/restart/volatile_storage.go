package restart

import (
	"fmt"
	"iter"
	"reflect"
	"slices"
	"sort"

	"barnabas/core/record"
	"barnabas/core/storage"
)

// This file has the conditions and views of the rows for storage.

func afterCrash(p pair) bool           { return !p.isCheckpointed }
func isSwitchingFormat(p pair) bool    { return !p.live.at("durable").Bool() }
func hasNoOpenTransaction(p pair) bool { return p.live.at("open.keys").Len() == 0 }

// isFloorQueued is true of a floor that awaits its journal entry. A stop stores it, unless it rises
// after the last checkpoint: the log is then stale in both checkpoint files.
func isFloorQueued(p pair) bool {
	isAfterLastCheckpoint := p.live.at("log.changes.staleFiles").Uint() == 2 &&
		p.recovered.at("floor").Int() < p.live.at("floor").Int()
	return p.live.at("isQueued").Bool() && (afterCrash(p) || isAfterLastCheckpoint)
}

func eitherIsZero(field string) func(pair) bool {
	return func(p pair) bool { return p.live.at(field).IsZero() || p.recovered.at(field).IsZero() }
}

// remainder returns a view of a total whose parts are volatile: the total without those parts.
func remainder(total, collection, part string) func(pair, value) any {
	return func(_ pair, side value) any {
		rest := side.at(total).Int()
		for _, element := range side.at(collection).entries() {
			rest -= element.at(part).Int()
		}
		return map[string]int64{"without the sum of " + part: rest}
	}
}

func logsByName(_ pair, directory value) any {
	logs := make(map[string]*storage.Log)
	for number, log := range directory.Addr().Interface().(*storage.Directory).Logs().All {
		logs[fmt.Sprintf("%s#%d", log.Name, number)] = log
	}
	return logs
}

// commonTail returns the batches from the offset on at which both tails have begun.
func commonTail(p pair, log value) any {
	base := func(tail value, i int) int64 { return value{tail.Index(i)}.at("base").Int() }
	live, recovered, tail := p.live.at("tail"), p.recovered.at("tail"), log.at("tail")
	if live.Len() == 0 || recovered.Len() == 0 {
		return nil
	}
	from := max(base(live, 0), base(recovered, 0))
	return value{tail.Slice(sort.Search(tail.Len(), func(i int) bool { return base(tail, i) >= from }), tail.Len())}
}

// hasOtherSyncedBlock reports whether a crash may have left an older copy of the last block: one at
// another synced end, or from before the block was loaded, released or repaired.
func hasOtherSyncedBlock(p pair) bool {
	isSameEnd := p.live.at("offsets.syncedEnd").Int() == p.recovered.at("offsets.syncedEnd").Int()
	hasBoth := p.live.at("lastBlock.synced").Len() > 0 && p.recovered.at("lastBlock.synced").Len() > 0
	return afterCrash(p) && (!isSameEnd || !hasBoth || p.mayBeDamaged)
}

func syncedBlock(_ pair, log value) any { return log.at("lastBlock.synced") }

func uncountedProducers(_ pair, log value) any {
	return map[string]int64{"without producers.count": log.at("countedProducers").Int() - log.at("producers.count").Int()}
}

func miscountedProducers(_ pair, state value) any {
	rest := state.at("count").Int()
	for range producersOf(state) {
		rest--
	}
	return map[string]int64{"without the known producers": rest}
}

// producersOf yields a copy of each producer of a producers.State at the log end.
func producersOf(state value) iter.Seq2[reflect.Value, reflect.Value] {
	return state.Addr().MethodByName("All").Seq2()
}

// unexpiredProducers returns the producers at the log end, as if each had expired whenever it could.
func unexpiredProducers(p pair, state value) any {
	all := make(map[int64]value)
	for id, copied := range producersOf(state) {
		producer := value{copied}.addressable()
		window, first, end := producer.at("window"), 0, int(producer.at("batches").Int())
		for i := range end {
			if at := (value{window.Index(i)}).at("MaxTimestamp").Int(); at < p.expiredBefore || at > p.futureAfter {
				first = i + 1
			}
		}
		kept := reflect.Copy(window.Value, window.Slice(first, end))
		window.Slice(kept, window.Len()).Clear()
		producer.at("batches").SetInt(int64(kept))
		hasMarker := producer.at("MarkerTimestamp").Int() >= p.expiredBefore
		if !hasMarker {
			producer.at("MarkerTimestamp").SetInt(-1)
			producer.at("CoordinatorEpoch").SetInt(-1)
		}
		if kept > 0 || hasMarker {
			all[id.Int()] = producer
		}
	}
	return all
}

func lagsAfterCrash(field string) func(pair) bool {
	return func(p pair) bool { return afterCrash(p) && p.recovered.at(field).Uint() < p.live.at(field).Uint() }
}

func atLeastLogStart(field string) func(pair, value) any {
	return func(_ pair, side value) any {
		return max(side.at(field).Int(), side.at("log.offsets.localStart").Int())
	}
}

// hasLostScrubResult is true of a segment in which a scrub has found no gaps since the last checkpoint.
func hasLostScrubResult(p pair) bool { return afterCrash(p) && !p.live.at("mayHaveGaps").Bool() }

// mayHaveOlderIndex also covers a clean stop, which can discard an active segment's unsynced index prefix
// after its last checkpoint.
func mayHaveOlderIndex(p pair) bool {
	return afterCrash(p) || !p.live.at("sealed").Bool() && p.live.at("indexSums").IsZero()
}

// hasTruncatedMaxTimestamp reports whether a segment's larger max timestamp is marked as that of a
// truncated batch. A truncation keeps it if the batch was synced, which replay does not know.
func hasTruncatedMaxTimestamp(p pair) bool {
	isBound := func(side, other value) bool {
		isMarked := side.at("maxTimestampOffset").Int() < side.at("base").Int()
		return isMarked && side.at("maxTimestamp").Int() >= other.at("maxTimestamp").Int()
	}
	return afterCrash(p) && (isBound(p.live, p.recovered) || isBound(p.recovered, p.live))
}

func effectiveAnchor(_ pair, side value) any {
	return max(side.at("anchor").Int(), side.at("localStart").Int())
}

func isUnsynced(p pair) bool          { return !p.isSynced }
func isEmptyOrAfterCrash(p pair) bool { return afterCrash(p) || p.live.at("size").IsZero() }

// hasFoundMoreDamage reports whether the copy of a damaged disk knows at least the live log's corrupt ranges.
func hasFoundMoreDamage(p pair) bool {
	found := p.recovered.Addr().Interface().(*storage.Log).CorruptRanges()
	for _, known := range p.live.Addr().Interface().(*storage.Log).CorruptRanges() {
		if !slices.ContainsFunc(found, func(r [2]record.Offset) bool { return r[0] <= known[0] && known[1] <= r[1] }) {
			return false
		}
	}
	return p.mayBeDamaged
}

func corruptOffsets(_ pair, log value) any {
	return log.Addr().Interface().(*storage.Log).CorruptRanges()
}
