package storage

import (
	"fmt"
	"slices"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/storage/internal/segment"
	"barnabas/core/task"
)

// identifyLogs returns a log for each live partition directory, and for each log of the journal that
// has no directory yet. dirs must be sorted.
func (r *rebuilder) identifyLogs(t *task.Task, dirs []string) (logs []*logRebuilder, err error) {
	if err := r.nameByContents(t, dirs); err != nil {
		return nil, err
	}
	newest, names := make(map[string]*journaledLog), slices.Clone(dirs)
	for _, j := range r.journaled.byNumber.All {
		if dir, err := segment.ParsePartitionDir(j.name); err != nil || dir.State != segment.Live {
			continue
		}
		if j.isDropped {
			r.journaled.addPredecessor(j.name, j.topicID)
			continue
		}
		if earlier := newest[j.name]; earlier != nil {
			r.journaled.addPredecessor(j.name, earlier.topicID)
		}
		newest[j.name], names = j, append(names, j.name)
	}
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		_, hasDir := slices.BinarySearch(dirs, name)
		x, err := r.identifyLog(t, name, hasDir, newest[name])
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		if hasDir || x.journaled.end > 0 { // the broker creates an empty log from the metadata
			logs = append(logs, x)
		}
	}
	return logs, nil
}

// identifyLog decides which log gets a directory's name. j is the journal's log of that name, or nil.
func (r *rebuilder) identifyLog(t *task.Task, name string, hasDir bool, j *journaledLog) (*logRebuilder, error) {
	id, hasID, err := r.topicIDOf(t, name)
	if err != nil {
		return nil, err
	}
	x := &logRebuilder{rebuilder: r, hasDir: hasDir}
	switch {
	case j == nil && !hasID: // the metadata lacks a new ID, so the log is set aside as a stray
		j = &journaledLog{topicID: r.d.env.Random.UUID(env.StreamDirectoryID)}
	case j == nil:
		j = &journaledLog{topicID: id}
	case !hasDir || hasID && id == j.topicID:
	case r.journaled.mayBePredecessor(name, id, hasID):
		x.hasDir, x.replacesDir = false, true
		r.notef("set aside: the directory %s of an earlier topic with that name", name)
	case hasID: // the topic was created again in commits that are lost
		j = &journaledLog{topicID: id}
	}
	j.isPlaced = true
	x.journaled, x.log = j, r.newLog(j.topicID, name)
	x.reader.log = x.log
	return x, nil
}

func (r *rebuilder) topicIDOf(t *task.Task, dir string) (id [16]byte, ok bool, err error) {
	if dir == MetadataDir {
		return protocol.MetadataTopicID(), true, nil
	}
	return r.d.readTopicID(t, dir)
}

// newLog returns a log that the directory does not have yet.
func (r *rebuilder) newLog(topicID [16]byte, name string) *Log {
	dir, _ := segment.ParsePartitionDir(name) // a log with another name is only set aside
	r.d.lastLogNumber++
	return newLog(r.d, r.d.lastLogNumber, topicID, dir.Partition, name)
}

// batchFingerprint identifies a batch within a log.
type batchFingerprint struct {
	base record.Offset
	crc  uint32
}

// nameByContents names the journal's logs whose creation is lost. Such a log belongs to the directory
// to which some of its batches were written back, if neither has another match.
func (r *rebuilder) nameByContents(t *task.Task, dirs []string) error {
	owners, err := r.unnamedBatches(t)
	if err != nil || len(owners) == 0 {
		return err
	}
	matches := make(map[*journaledLog][]string)
	for _, dir := range dirs {
		found, err := r.ownersIn(t, dir, owners)
		if err != nil {
			return fmt.Errorf("%s: %w", dir, err)
		}
		if len(found) == 1 {
			matches[found[0]] = append(matches[found[0]], dir)
		}
	}
	for _, j := range r.journaled.byNumber.All {
		if len(matches[j]) != 1 {
			continue
		}
		id, ok, err := r.topicIDOf(t, matches[j][0])
		if err != nil {
			return err
		}
		if ok {
			j.name, j.topicID = matches[j][0], id
		}
	}
	return nil
}

// unnamedBatches returns the log of each intact batch of the unnamed logs, or nil if several logs of
// the journal have that batch. It omits markers and empty batches, which are alike in many logs.
func (r *rebuilder) unnamedBatches(t *task.Task) (map[batchFingerprint]*journaledLog, error) {
	owners := make(map[batchFingerprint]*journaledLog)
	reader := abandonedTail{log: newLog(r.d, 0, [16]byte{}, 0, "")}
	for _, isNamed := range []bool{false, true} {
		for _, j := range r.journaled.byNumber.All {
			if (j.name != "") != isNamed || isNamed && len(owners) == 0 {
				continue
			}
			for _, b := range j.copies() {
				p, err := reader.read(t, &b)
				if err != nil {
					return nil, err
				}
				h, err := record.ParseHeader(p)
				if err != nil || h.Count == 0 || h.Attributes.IsMarker() {
					continue
				}
				key := batchFingerprint{h.BaseOffset, h.CRC}
				if owner, isKnown := owners[key]; isKnown && owner != j {
					owners[key] = nil
				} else if !isNamed {
					owners[key] = j
				}
			}
		}
	}
	return owners, nil
}

// ownersIn returns the unnamed logs that have a batch in a partition directory.
func (r *rebuilder) ownersIn(
	t *task.Task, dir string, owners map[batchFingerprint]*journaledLog,
) (found []*journaledLog, err error) {
	reader := abandonedTail{log: newLog(r.d, 0, [16]byte{}, 0, dir)}
	visit := func(h *record.Header) bool {
		if j := owners[batchFingerprint{h.BaseOffset, h.CRC}]; j != nil && !slices.Contains(found, j) {
			found = append(found, j)
		}
		return false
	}
	names, err := r.d.env.Disk.List(reader.log.dir.path()).Wait(t)
	for _, name := range names {
		if err == nil && HoldsRecords(name) {
			err = reader.addFromFile(t, segmentOfFile(name, &reader.log.config), 0, visit)
		}
	}
	return found, err
}
