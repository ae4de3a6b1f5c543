package restart

import (
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/quorum"
	"barnabas/core/record"
	"barnabas/core/task"
)

// compareMetadata compares the voters, the committed metadata and, on the active controller, the
// metadata at the end of the log. The copy has no peers, so it takes the high watermark from the live node.
func (n *nodeCopy) compareMetadata(t *task.Task) error {
	live := n.live.Process
	m := &imageLoader{end: live.Image().End}
	o := fieldAs[quorum.Options](live.Quorum(), "options")
	disconnect(&o)
	o.SnapshotBytes, o.SnapshotInterval = 0, 0
	q, err := quorum.Open(t, n.env, n.directory, o, m)
	if err != nil {
		return err
	}
	q.Stop()
	if m.image.End > m.end { // the live node is installing this snapshot
		return nil
	}
	n.compare("quorum.voters", live.Quorum().VoterSet(), q.VoterSet())
	n.compare("quorum.kraftVersion", live.Quorum().KRaftVersion(), q.KRaftVersion())

	log := n.directory.Find(protocol.MetadataTopicID(), 0)
	if err := replay(t, log, m.image.End, m.end, m.Committed); err != nil {
		return err
	}
	n.compare("image", live.Image(), &m.image)
	n.cluster.Probe("restart-compared-metadata")
	if !live.Quorum().IsLeader() {
		return nil
	}
	m.end = live.Quorum().End()
	if err := replay(t, log, m.image.End, m.end, m.Committed); err != nil {
		return err
	}
	n.compare("controller.image", valueOf(live).at("controller.image"), m.image)
	return nil
}

// imageLoader is a quorum.StateMachine that applies the records below an offset.
type imageLoader struct {
	image metadata.Image
	end   record.Offset
}

func (m *imageLoader) Restored(s quorum.Snapshot) error   { return m.image.Restore(s.Batches, s.End) }
func (m *imageLoader) Records() ([]protocol.Record, bool) { return nil, false }
func (m *imageLoader) Appended([]byte) error              { return nil }
func (m *imageLoader) BecameLeader()                      {}
func (m *imageLoader) Resigned()                          {}

func (m *imageLoader) Committed(batch []byte) error {
	if m.image.End >= m.end {
		return nil
	}
	return m.image.ApplyBatch(batch)
}
