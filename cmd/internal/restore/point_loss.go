package restore

import (
	"errors"
	"fmt"
	"slices"

	"barnabas/cmd/internal/backup/archive"
	"barnabas/core/record"
	"barnabas/core/storage"
)

// With --partial, lost offsets become empty batches, as after compaction, so all other records keep
// their offsets. The result depends only on the backup, so a partition's replicas are equal.

var errDamaged = errors.New("the backup is damaged; add --partial to restore all other records")

// loss is a range of a partition's offsets whose records cannot be restored.
type loss struct {
	Topic         string `json:"topic"`
	Partition     int32  `json:"partition"`
	Base          int64  `json:"base"`
	End           int64  `json:"end"`
	MayLackMarker bool   `json:"aborts_open_transactions"`
	Cause         string `json:"cause"`
}

func (l loss) String() string {
	text := fmt.Sprintf("%s-%d, offsets %d to %d", l.Topic, l.Partition, l.Base, l.End-1)
	if l.MayLackMarker {
		text += ", and any transaction that is open there"
	}
	return text + ": " + l.Cause
}

// salvage returns the parts of a damaged chunk. It adds and shows the losses that are new.
func (p *pointPlan) salvage(piece archive.Piece) []archive.Part {
	r, parts, hasLoss := p.replicas[piece.Log.LogID], piece.Salvage(), false
	for _, part := range parts {
		l := loss{r.topic, piece.Log.Partition, max(part.Base, piece.Log.Start), part.End, part.MayLackMarker, piece.Damage.Error()}
		if !part.IsLost() || l.Base >= l.End {
			continue
		}
		hasLoss = true
		if !slices.Contains(r.losses, l) {
			r.losses, p.losses = append(r.losses, l), append(p.losses, l)
			p.progress.Logf("lost: %v", l)
		}
	}
	if !hasLoss {
		p.progress.Logf("warning: %v, but no record of %s-%d is lost", piece.Damage, r.topic, piece.Log.Partition)
	}
	return parts
}

// findLosses reads the remaining chunks without restoring them.
func (p *pointPlan) findLosses(next func() ([]archive.Piece, error)) error {
	for {
		pieces, err := next()
		if len(pieces) == 0 {
			return err
		}
		for _, piece := range pieces {
			if piece.Damage != nil {
				p.salvage(piece)
			}
			p.progress.Add(piece.Bytes, piece.Bytes)
		}
	}
}

// fillGaps returns the batches that stand for a damaged chunk. They all get the given leader epoch,
// because their own may be what is damaged.
func fillGaps(parts []archive.Part, epoch record.LeaderEpoch) (batches []byte) {
	for _, part := range parts {
		if part.IsLost() {
			batches = record.AppendEmpty(batches, record.Offset(part.Base), record.Offset(part.End), epoch)
		} else {
			batches = append(batches, part.Batches...)
		}
	}
	for rest := batches; len(rest) > 0; {
		h, _ := record.ParseHeader(rest) // Salvage has checked the batch
		record.Patch(rest, h.BaseOffset, epoch)
		rest = rest[h.Length:]
	}
	return batches
}

// abortIfInDoubt returns the batch, or an abort marker in its place if it ends a transaction that was open
// at a loss. That transaction's own marker may be lost, so this one could commit aborted records.
func abortIfInDoubt(log *storage.Log, losses []loss, batch []byte, h *record.Header) []byte {
	if len(losses) == 0 || !h.Attributes.IsMarker() {
		return batch
	}
	first := int64(log.TransactionStart(h.ProducerID))
	isSpanned := func(l loss) bool { return l.MayLackMarker && first < l.Base && l.Base < int64(h.BaseOffset) }
	marker, err := record.ParseMarker(batch, h)
	if err != nil || first < 0 || !slices.ContainsFunc(losses, isSpanned) {
		return batch
	}
	marker.Committed = false
	abort := record.AppendMarker(nil, marker, h.ProducerID, h.ProducerEpoch, h.MaxTimestamp)
	record.Patch(abort, h.BaseOffset, h.LeaderEpoch)
	return abort
}
