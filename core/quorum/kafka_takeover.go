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

// Examine reads a metadata log that Apache Kafka left, and says why this node can't go on with it: it must have been the
// only voter and the only broker, with one log directory, and every record must have a meaning here. A log that has not begun may name
// several voters. Nothing is changed. ACLs that would count no more take a word of consent the first time.
func Examine(t *task.Task, d *storage.Directory, self int32, ignoreACLs bool) error {
	x := &examiner{self: self, directory: d.Identity.Directory}
	log := d.Find(protocol.MetadataTopicID(), 0)
	if log == nil && d.Logs().Len() > 0 {
		return errors.New("there is no metadata log")
	}
	x.begins = log == nil || log.End() == 0
	if log != nil {
		q := &Quorum{env: env.Env{}, log: log, directory: d, machine: x}
		var err error
		if q.applied, err = q.restore(t); err != nil {
			return err
		}
		if err := q.replay(t); err != nil {
			return err
		}
	}
	if x.begins {
		if err := x.bootstrap(t, d); err != nil {
			return err
		}
	}
	if err := x.features(); err != nil {
		return err
	}
	if err := x.brokers(); err != nil {
		return err
	}
	if n := x.image.Kept.ACLs.Len(); n > 0 && !x.begins && !ignoreACLs && !d.Returns() {
		return fmt.Errorf("it has ACLs (%d), and none counts without authorizer.class.name: whoever reaches this broker could read, write and delete everything. "+
			"Start with the settings that Apache Kafka had; or, to take it over without them, once with --set takeover.ignore.acls=true", n)
	}
	return nil
}

// bootstrap looks at what a cluster begins with that has no records yet.
func (x *examiner) bootstrap(t *task.Task, d *storage.Directory) error {
	records, err := Bootstrap(t, d)
	for _, r := range records {
		if err := x.image.Apply(r, 0); err != nil {
			return err
		}
	}
	return err
}

// examiner is a state machine that looks and forgets.
type examiner struct {
	self      int32
	directory [16]byte
	begins    bool // the log has no record yet
	image     metadata.Image
}

func (x *examiner) Restored(s Snapshot) error {
	for _, batch := range s.Batches {
		if err := x.controls(batch); err != nil {
			return err
		}
	}
	return x.image.Restore(s.Batches, s.End)
}

func (x *examiner) Committed(batch []byte) error {
	if err := x.controls(batch); err != nil {
		return err
	}
	return x.image.ApplyBatch(batch)
}

func (x *examiner) Records() ([]protocol.Record, bool) { return nil, false }

func (x *examiner) Leads()                {}
func (x *examiner) Appended([]byte) error { return nil }
func (x *examiner) Resigned()             {}

func (x *examiner) controls(batch []byte) error {
	h, err := record.ParseHeader(batch)
	if err != nil || !h.Attributes.IsControl() {
		return err
	}
	return walkControls(batch, &h, x.control)
}

// walkControls decodes the control records of a batch. Their messages begin with their own version.
func walkControls(batch []byte, h *record.Header, f func(protocol.Message) error) error {
	return record.Walk(batch[record.HeaderBytes:h.Length], h.Count, func(r *record.Record) error {
		control, err := protocol.ControlType(r.Key)
		if err != nil {
			return err
		}
		if len(r.Value) < 2 {
			return fmt.Errorf("a control record of %d bytes", len(r.Value))
		}
		m, err := protocol.DecodeControl(control, r.Value, int16(r.Value[0])<<8|int16(r.Value[1]))
		if err != nil {
			return err
		}
		return f(m)
	})
}

// control looks at the voters that a control record names.
func (x *examiner) control(m protocol.Message) error {
	if x.begins {
		return nil
	}
	switch m := m.(type) {
	case *protocol.LeaderChangeMessage:
		for _, v := range m.Voters {
			if v.VoterId != x.self {
				return x.notAlone(v.VoterId)
			}
		}
	case *protocol.VotersRecord:
		for _, v := range m.Voters {
			if v.VoterId != x.self || v.VoterDirectoryId != x.directory {
				return x.notAlone(v.VoterId)
			}
		}
	}
	return nil
}

func (x *examiner) notAlone(voter int32) error {
	return fmt.Errorf("node %d votes on the metadata beside node %d: a quorum of several can't be joined yet", voter, x.self)
}

// features looks at what the cluster has finalised.
func (x *examiner) features() error {
	if v := x.image.Features.At(metadata.FeatureMetadata); v > metadata.MetadataVersionMax {
		return fmt.Errorf("the cluster's metadata.version is %d, of a Kafka after 4.3: up to %d is known here", v, metadata.MetadataVersionMax)
	}
	return nil
}

// brokers looks at who is registered.
func (x *examiner) brokers() error {
	for id, b := range x.image.Brokers.All {
		if id != x.self {
			return fmt.Errorf("broker %d is registered beside broker %d: a cluster of several can't be joined yet", id, x.self)
		}
		if len(b.LogDirs) > 1 {
			return fmt.Errorf("the broker has %d log directories: only one can be taken over", len(b.LogDirs))
		}
	}
	return nil
}
