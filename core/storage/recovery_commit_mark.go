package storage

import (
	"encoding/binary"
	"errors"
	"fmt"

	"barnabas/core/env"
	"barnabas/core/internal/damage"
	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/storage/internal/removal"
	"barnabas/core/task"
)

// An older copy of the journal is consistent in itself. A start from it would take the newer
// partition files for leftovers, and repeat deletions under names that are in use again. So each
// checkpoint is followed by a mark outside the journal, and recovery must reach that mark (rule J42).

// CommitMarkFile has two blocks, which are written alternately, so that a torn write leaves the
// previous mark. Each begins with:
//
//	journal ID 16 bytes, sequence of a durable commit uint64, CRC of both uint32
const (
	CommitMarkFile  = "durable-commit"
	commitMarkBytes = 24 // without the CRC
)

// commitMark is the newest intact mark in CommitMarkFile, or zero if there is none. A mark with
// sequence 0 only identifies the journal.
type commitMark struct {
	journalID     [16]byte
	sequence      uint64
	nextBlock     int64
	isNameDurable bool
}

func (m *commitMark) exists() bool { return m.journalID != [16]byte{} }

// loadCommitMark reads the mark of an existing journal. Before a new journal is created, it durably
// removes the mark instead.
func (d *Directory) loadCommitMark(t *task.Task, hasJournal bool) (err error) {
	path := d.options.Dir + "/" + CommitMarkFile
	if !hasJournal {
		if err := d.unlink(t, removal.Derived, path); err != nil {
			return err
		}
		return d.syncDir(t, d.options.Dir)
	}
	d.commitMark, err = d.readCommitMark(t)
	return err
}

func (d *Directory) readCommitMark(t *task.Task) (commitMark, error) {
	file, err := d.env.Disk.Open(d.options.Dir+"/"+CommitMarkFile, env.OpenExisting).Wait(t)
	if err != nil {
		return commitMark{}, ignoreMissing(err)
	}
	defer file.Close()
	blocks := make([]byte, 2*env.BlockBytes)
	if err := readOrZero(t, file, blocks, 0); err != nil {
		return commitMark{}, err
	}
	return decodeCommitMark(blocks), nil
}

func decodeCommitMark(blocks []byte) (m commitMark) {
	for block := range int64(min(2, len(blocks)/env.BlockBytes)) {
		p := blocks[block*env.BlockBytes:]
		sequence := binary.BigEndian.Uint64(p[16:])
		isIntact := binary.BigEndian.Uint32(p[commitMarkBytes:]) == record.Checksum(p[:commitMarkBytes])
		if isIntact && (!m.exists() || sequence > m.sequence) {
			m.journalID, m.sequence, m.nextBlock = [16]byte(p), sequence, 1-block
		}
	}
	return m
}

// VerifyEnd rejects a journal that ends before the mark.
func (r replayer) VerifyEnd(journalID [16]byte, sequence uint64) error {
	m, path := &r.d.commitMark, r.d.options.Dir+"/"+CommitMarkFile
	switch {
	case m.exists() && m.journalID != journalID:
		return fmt.Errorf("%s belongs to another journal than journal-0.checkpoint and journal-1.checkpoint. Nothing was "+
			"changed. If a release before 0.8 has created this journal since, remove %s. Otherwise the journal was "+
			"restored without the partition logs: %w", path, CommitMarkFile, damage.ErrRestore)
	case sequence < m.sequence:
		return fmt.Errorf("the journal ends with commit %d, but %s records commit %d: journal-0.checkpoint, "+
			"journal-1.checkpoint and their segments are older than the partition logs. Nothing was changed; %w",
			sequence, path, m.sequence, damage.ErrRestore)
	}
	return nil
}

// advanceCommitMark marks the last commit of a durable checkpoint, which is 0 in a new journal. A
// shortage leaves the previous mark, because the checkpoint may be what ends the shortage.
func (d *Directory) advanceCommitMark(t *task.Task, sequence uint64) error {
	if d.commitMark.exists() && sequence <= d.commitMark.sequence {
		return nil
	}
	if mutant.On(mutant.CommitMarkSkipped) {
		return nil
	}
	err := d.writeCommitMark(t, sequence)
	isShortage := errors.Is(err, env.ErrNoSpace) || errors.Is(err, env.ErrTooManyFiles)
	if isShortage && !errors.Is(err, errSync) {
		return nil
	}
	return err
}

func (d *Directory) writeCommitMark(t *task.Task, sequence uint64) error {
	m, id := &d.commitMark, d.journal.ID()
	file, err := d.env.Disk.Open(d.options.Dir+"/"+CommitMarkFile, env.OpenCreate).Take(t)
	if err != nil {
		return err
	}
	p := d.env.Disk.Buffer(env.BlockBytes)
	clear(p[copy(p, id[:]):])
	binary.BigEndian.PutUint64(p[16:], sequence)
	binary.BigEndian.PutUint32(p[commitMarkBytes:], record.Checksum(p[:commitMarkBytes]))
	_, err = file.WriteSync(p, m.nextBlock*env.BlockBytes).Take(t)
	d.env.Disk.FreeBuffer(p)
	file.Close()
	if err == nil && !m.isNameDurable {
		err = d.syncDir(t, d.options.Dir)
	}
	if err == nil {
		*m = commitMark{id, sequence, 1 - m.nextBlock, true}
	}
	return err
}
