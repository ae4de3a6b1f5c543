package restore

import (
	"fmt"
	"slices"
	"strings"

	"barnabas/cmd/internal/backup/archive"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

// pointPlan is a restore from a backup.
type pointPlan struct {
	layout
	identity identity
	archive  *archive.Archive
	point    *archive.Point
	image    *metadata.Image // of the new cluster, before its history begins
	progress *archive.Progress

	placed int // partitions that have got new replicas

	replicas    map[archive.LogID]*replica
	losses      []loss
	acceptsLoss bool
}

func newPointPlan(a *archive.Archive, id string, l layout, join string) (*pointPlan, error) {
	entry, err := a.Find(id)
	if err != nil {
		return nil, err
	}
	point, err := a.ReadPoint(entry)
	if err != nil {
		return nil, err
	}
	for _, name := range l.topics {
		if point.Image.Topics.At(name) == nil {
			return nil, fmt.Errorf("restore point %s has no topic %q; find one with barnabas backup list --topic", point.ID, name)
		}
	}
	p := &pointPlan{layout: l, archive: a, progress: a.Progress, point: point, image: &metadata.Image{End: point.Image.End}}
	p.identity, err = l.newIdentity(point.ID, join)
	if err != nil {
		return nil, err
	}
	for _, r := range p.registrationRecords() {
		if err := p.image.Apply(r, p.image.End-1); err != nil {
			return nil, err
		}
	}
	for _, r := range append(point.Image.Records(), p.retentionRecords()...) {
		if !p.keeps(r.Message) {
			continue
		}
		if old, ok := r.Message.(*protocol.PartitionRecord); ok {
			r = protocol.Record{Message: p.place(old)}
		}
		if err := p.image.Apply(r, p.image.End-1); err != nil {
			return nil, err
		}
	}
	return p, nil
}

func (p *pointPlan) keepsTopic(name string) bool {
	isShared := protocol.IsInternal(name) || slices.Contains(p.point.SchemaTopics, name)
	return isShared || len(p.topics) == 0 || slices.Contains(p.topics, name)
}

// keeps reports whether a record applies to the new cluster. Whatever refers to the original's
// nodes does not.
func (p *pointPlan) keeps(m protocol.Message) bool {
	switch m := m.(type) {
	case *protocol.RegisterBrokerRecord:
		return false
	case *protocol.TopicRecord:
		return p.keepsTopic(m.Name)
	case *protocol.PartitionRecord:
		return p.image.Topic(m.TopicId) != nil
	case *protocol.ConfigRecord:
		switch m.ResourceType {
		case metadata.ResourceTopic:
			return p.keepsTopic(m.ResourceName) && !strings.HasSuffix(m.Name, ".replication.throttled.replicas")
		case metadata.ResourceBroker:
			return m.ResourceName == "" || metadata.IsHistory(m)
		}
	}
	return true
}

// place returns a partition without a reassignment, whose replicas may all lead. A cluster with
// the original's broker IDs keeps its placement, which may reflect racks and sizes.
func (p *pointPlan) place(old *protocol.PartitionRecord) *protocol.PartitionRecord {
	replicas := slices.DeleteFunc(slices.Clone(old.Replicas), func(id int32) bool { return slices.Contains(old.RemovingReplicas, id) })
	hasUnknownBroker := slices.ContainsFunc(replicas, func(id int32) bool { return !slices.Contains(p.brokers, id) })
	if hasUnknownBroker || !slices.Equal(p.brokers, p.point.Image.Brokers.Keys()) {
		replicas = replicas[:min(len(replicas), len(p.brokers))]
		for i := range replicas {
			replicas[i] = p.brokers[(p.placed+i)%len(p.brokers)]
		}
		p.placed++
	}
	placed := &protocol.PartitionRecord{
		TopicId: old.TopicId, PartitionId: old.PartitionId, Replicas: replicas, Isr: slices.Clone(replicas),
		Leader: metadata.NoLeader, LeaderEpoch: old.LeaderEpoch, PartitionEpoch: old.PartitionEpoch,
		Directories: p.identity.directoriesOf(replicas...),
	}
	// A leader waits for an absent member of the ISR, but not of the ELR.
	if p.point.Image.Features.At(metadata.FeatureELR) > 0 {
		placed.Isr, placed.EligibleLeaderReplicas = nil, placed.Isr
	}
	return placed
}

// retentionRecords returns the configs that --no-retention sets.
func (p *pointPlan) retentionRecords() (records []protocol.Record) {
	for topic := range p.point.Image.Topics.All {
		if !p.noRetention || protocol.IsInternal(topic) {
			continue
		}
		for _, name := range []string{"retention.ms", "retention.bytes"} {
			records = append(records, protocol.Record{Message: &protocol.ConfigRecord{
				ResourceType: metadata.ResourceTopic, ResourceName: topic, Name: name, Value: protocol.String("-1"),
			}})
		}
	}
	return records
}
