package quorum

import (
	"errors"
	"fmt"

	"barnabas/core/env"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// CheckTakeover reads a metadata log written by Apache Kafka and returns why this node cannot take
// it over. The node must have been the only voter and the only broker, with one log directory, and
// every record must be supported. An empty log may name several voters. ACLs that would no longer
// be enforced need explicit consent on the first takeover. Nothing is modified.
func CheckTakeover(t *task.Task, d *storage.Directory, self int32, ignoreACLs bool) error {
	x := &takeoverChecker{self: self, directory: d.Identity.Directory}
	log := d.Find(protocol.MetadataTopicID(), 0)
	if log == nil && d.Logs().Len() > 0 {
		return errors.New("there is no metadata log")
	}
	x.isEmptyLog = log == nil || log.End() == 0
	if log != nil {
		q := &Quorum{env: env.Env{}, log: log, directory: d, machine: x}
		var err error
		if q.applied, err = q.restoreSnapshot(t); err != nil {
			return err
		}
		if err := q.replay(t); err != nil {
			return err
		}
	}
	if x.isEmptyLog {
		if err := x.applyBootstrapRecords(t, d); err != nil {
			return err
		}
	}
	if err := x.checkFeatures(); err != nil {
		return err
	}
	if err := x.checkBrokers(); err != nil {
		return err
	}
	if n := x.image.Kept.ACLs.Len(); n > 0 && !x.isEmptyLog && !ignoreACLs && !d.ReturnedFromKafka() {
		return fmt.Errorf("the cluster has ACLs (%d), but authorizer.class.name is not set, so any client could read, write and delete everything. "+
			"Start with the Apache Kafka broker's config or, to take over without enforcing the ACLs, start once with --set takeover.ignore.acls=true", n)
	}
	return nil
}

// applyBootstrapRecords applies the bootstrap checkpoint of a cluster whose log is still empty.
func (x *takeoverChecker) applyBootstrapRecords(t *task.Task, d *storage.Directory) error {
	records, err := Bootstrap(t, d)
	for _, r := range records {
		if err := x.image.Apply(r, 0); err != nil {
			return err
		}
	}
	return err
}

// takeoverChecker is a throwaway state machine that validates the log.
type takeoverChecker struct {
	offlineMachine
	self       int32
	directory  [16]byte
	isEmptyLog bool
	image      metadata.Image
}

func (x *takeoverChecker) Restored(s Snapshot) error {
	for _, batch := range s.Batches {
		if err := x.checkControlBatch(batch); err != nil {
			return err
		}
	}
	return x.image.Restore(s.Batches, s.End)
}

func (x *takeoverChecker) Committed(batch []byte) error {
	if err := x.checkControlBatch(batch); err != nil {
		return err
	}
	return x.image.ApplyBatch(batch)
}

func (x *takeoverChecker) checkControlBatch(batch []byte) error {
	h, err := record.ParseHeader(batch)
	if err != nil || !h.Attributes.IsControl() {
		return err
	}
	return walkControls(batch, &h, x.checkControlRecord)
}

// walkControls decodes the control records of a batch. Each value starts with its own version.
func walkControls(batch []byte, h *record.Header, f func(protocol.Message) error) error {
	return record.Walk(batch[record.HeaderBytes:h.Length], h.Count, func(r *record.Record) error {
		control, err := protocol.ControlType(r.Key)
		if err != nil {
			return err
		}
		if len(r.Value) < 2 {
			return fmt.Errorf("control record too short: %d bytes", len(r.Value))
		}
		m, err := protocol.DecodeControl(control, r.Value, int16(r.Value[0])<<8|int16(r.Value[1]))
		if err != nil {
			return err
		}
		return f(m)
	})
}

// checkControlRecord rejects a control record that names another voter.
func (x *takeoverChecker) checkControlRecord(m protocol.Message) error {
	if x.isEmptyLog {
		return nil
	}
	switch m := m.(type) {
	case *protocol.LeaderChangeMessage:
		for _, v := range m.Voters {
			if v.VoterId != x.self {
				return x.otherVoterError(v.VoterId)
			}
		}
	case *protocol.VotersRecord:
		for _, v := range m.Voters {
			if v.VoterId != x.self || v.VoterDirectoryId != x.directory {
				return x.otherVoterError(v.VoterId)
			}
		}
	}
	return nil
}

func (x *takeoverChecker) otherVoterError(voter int32) error {
	return fmt.Errorf("node %d is a voter in addition to node %d: taking over a multi-node quorum is not supported yet", voter, x.self)
}

// checkFeatures rejects an unsupported metadata.version.
func (x *takeoverChecker) checkFeatures() error {
	if v := x.image.Features.At(metadata.FeatureMetadata); v > metadata.MetadataVersionMax {
		return fmt.Errorf("the cluster's metadata.version is %d, from a Kafka newer than 4.3; the highest supported level is %d", v, metadata.MetadataVersionMax)
	}
	return nil
}

// checkBrokers rejects other registered brokers and multiple log directories.
func (x *takeoverChecker) checkBrokers() error {
	for id, b := range x.image.Brokers.All {
		if id != x.self {
			return fmt.Errorf("broker %d is registered in addition to broker %d: taking over a multi-broker cluster is not supported yet", id, x.self)
		}
		if len(b.LogDirs) > 1 {
			return fmt.Errorf("the broker has %d log directories: only one can be taken over", len(b.LogDirs))
		}
	}
	return nil
}
