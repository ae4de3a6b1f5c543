package admin

import (
	"fmt"
	"slices"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// This file generates random metadata records and applies each one to the model.

func (w *imageWalk) generate() {
	for range w.r.Between(1, 6) {
		scenario.Pick(w.r, w.genTopic, w.genTopic, w.genTopic, w.genBroker, w.genConfig, w.genOther)()
	}
}

// setEntry sets a model entry, or deletes it if exists is false.
func (w *imageWalk) setEntry(name string, value any, exists bool) {
	if w.entries[name] = value; !exists {
		delete(w.entries, name)
	}
}

// randomBrokerIDs returns a random list of brokers, which may be empty.
func (w *imageWalk) randomBrokerIDs() []int32 {
	return scenario.Shuffled(w.r, []int32{1, 2, 3, 4})[:w.r.Below(4)]
}

func (w *imageWalk) genTopic() {
	r, name, index := w.r, scenario.Pick(w.r, "a", "b"), int32(w.r.Below(2))
	id, exists := w.entries["topic "+name].(protocol.UUID)
	p, hasPartition := w.entries[partitionKey(name, index)].(metadata.Partition)
	switch {
	case !exists:
		w.topicCount++
		id = protocol.UUID{1, w.topicCount}
		w.add(0, &protocol.TopicRecord{Name: name, TopicId: id})
		w.entries["topic "+name] = id
	case r.OneIn(12):
		w.add(0, &protocol.RemoveTopicRecord{TopicId: id})
		for _, key := range []string{"topic " + name, partitionKey(name, 0), partitionKey(name, 1), "setting 2:" + name + " x", "setting 2:" + name + " y"} {
			delete(w.entries, key)
		}
	case !hasPartition:
		w.genPartition(metadata.Partition{ID: index, TopicID: id, Topic: name})
	case r.OneIn(6):
		w.clearELR(scenario.Pick(r, name, ""))
		return
	default:
		w.genPartitionChange(p)
	}
	w.touched = append(w.touched, id)
}

func (w *imageWalk) genPartition(p metadata.Partition) {
	r := w.r
	p.Replicas, p.ISR, p.Adding, p.Removing, p.ELR, p.LastKnownELR = []int32{1, 2}, w.randomBrokerIDs(), w.randomBrokerIDs(), w.randomBrokerIDs(), w.randomBrokerIDs(), w.randomBrokerIDs()
	p.Leader, p.LeaderEpoch, p.PartitionEpoch, p.Directories = int32(r.Between(-1, 2)), int32(r.Below(9)), int32(r.Below(9)), []protocol.UUID{{1}, {2}}
	w.add(2, &protocol.PartitionRecord{
		PartitionId: p.ID, TopicId: p.TopicID, Replicas: p.Replicas, Isr: p.ISR, AddingReplicas: p.Adding, RemovingReplicas: p.Removing,
		EligibleLeaderReplicas: p.ELR, LastKnownElr: p.LastKnownELR, Leader: p.Leader, LeaderEpoch: p.LeaderEpoch, PartitionEpoch: p.PartitionEpoch,
		Directories: p.Directories,
	})
	w.entries[partitionKey(p.Topic, p.ID)] = p
}

// genPartitionChange changes some fields of a partition. The leader epoch increases whenever the
// record names a leader.
func (w *imageWalk) genPartitionChange(p metadata.Partition) {
	r, m := w.r, protocol.NewPartitionChangeRecord()
	m.TopicId, m.PartitionId = p.TopicID, p.ID
	for _, field := range [][2]*[]int32{
		{&m.Isr, &p.ISR}, {&m.AddingReplicas, &p.Adding}, {&m.RemovingReplicas, &p.Removing}, {&m.EligibleLeaderReplicas, &p.ELR}, {&m.LastKnownElr, &p.LastKnownELR},
	} {
		if r.OneIn(3) {
			*field[0] = w.randomBrokerIDs()
			*field[1] = *field[0]
		}
	}
	if r.OneIn(3) {
		m.Replicas = append(w.randomBrokerIDs(), 5)
		m.Directories = slices.Repeat([]protocol.UUID{{byte(r.Below(9))}}, len(m.Replicas))
		p.Replicas, p.Directories = m.Replicas, m.Directories
	}
	if r.OneIn(3) {
		m.Leader = int32(r.Between(-1, 2))
		p.Leader, p.LeaderEpoch = m.Leader, p.LeaderEpoch+1
	}
	if r.OneIn(3) {
		m.LeaderRecoveryState = int8(r.Below(2))
		p.Recovering = m.LeaderRecoveryState == 1
	}
	p.PartitionEpoch++
	w.add(2, m)
	w.entries[partitionKey(p.Topic, p.ID)] = p
}

// clearELR clears the eligible leader replicas of a topic, or of all topics if topic is "". This
// counts as a change of each partition that had any.
func (w *imageWalk) clearELR(topic string) {
	w.add(0, &protocol.ClearElrRecord{TopicName: topic})
	for _, key := range sortedKeys(w.entries) {
		if p, is := w.entries[key].(metadata.Partition); is && (topic == "" || topic == p.Topic) && len(p.ELR)+len(p.LastKnownELR) > 0 {
			p.ELR, p.LastKnownELR, p.PartitionEpoch = nil, nil, p.PartitionEpoch+1
			w.entries[key], w.touched = p, append(w.touched, p.TopicID)
		}
	}
}

func (w *imageWalk) genBroker() {
	r, id := w.r, int32(w.r.Between(1, 2))
	b, exists := w.entries["broker "+brokerName(id)].(metadata.Broker)
	switch {
	case !exists || r.OneIn(5):
		b, exists = metadata.Broker{
			ID: id, Epoch: int64(r.Below(99)), Incarnation: protocol.UUID{byte(r.Below(99))}, Fenced: r.OneIn(2), Stopping: r.OneIn(4),
			Rack: scenario.Pick(r, protocol.NullString{}, protocol.String("west")), LogDirs: []protocol.UUID{{3}}[:r.Below(2)],
			EndPoints: []protocol.BrokerEndpoint{{Name: "INSIDE", Host: "host", Port: uint16(r.Below(99))}},
			Features:  []protocol.BrokerFeature{{Name: featureShare, MaxSupportedVersion: 1}},
		}, true
		w.add(3, &protocol.RegisterBrokerRecord{
			BrokerId: id, BrokerEpoch: b.Epoch, IncarnationId: b.Incarnation, Fenced: b.Fenced, InControlledShutdown: b.Stopping, Rack: b.Rack,
			LogDirs: b.LogDirs, EndPoints: b.EndPoints, Features: b.Features,
		})
	case r.OneIn(6):
		w.add(0, &protocol.UnregisterBrokerRecord{BrokerId: id, BrokerEpoch: b.Epoch})
		exists = false
	case r.OneIn(3):
		if b.Fenced = !b.Fenced; b.Fenced {
			w.add(0, &protocol.FenceBrokerRecord{Id: id, Epoch: b.Epoch})
		} else {
			w.add(0, &protocol.UnfenceBrokerRecord{Id: id, Epoch: b.Epoch})
		}
	default: // 0 leaves a field unchanged
		m := &protocol.BrokerRegistrationChangeRecord{BrokerId: id, BrokerEpoch: b.Epoch, Fenced: int8(r.Between(-1, 1)), InControlledShutdown: int8(r.Below(2))}
		b.Fenced, b.Stopping = m.Fenced > 0 || b.Fenced && m.Fenced == 0, b.Stopping || m.InControlledShutdown > 0
		w.add(2, m)
	}
	w.setEntry("broker "+brokerName(id), b, exists)
}

func (w *imageWalk) genConfig() {
	r := w.r
	m := &protocol.ConfigRecord{
		ResourceType: scenario.Pick(r, resourceTopic, resourceTopic, resourceBroker, resourceGroup), ResourceName: scenario.Pick(r, "a", "a", "b", "", "2:a"),
		Name: scenario.Pick(r, "x", "y"), Value: scenario.Pick(r, protocol.NullString{}, protocol.String(""), protocol.String("1"), protocol.String("2")),
	}
	if id, exists := w.entries["topic "+m.ResourceName].(protocol.UUID); exists && m.ResourceType == resourceTopic {
		w.touched = append(w.touched, id)
	}
	w.add(0, m)
	w.setEntry(fmt.Sprintf("setting %d:%s %s", m.ResourceType, m.ResourceName, m.Name), m.Value.Value, m.Value.Valid)
}

// genOther generates a record about features, producer IDs, ACLs, quotas or users.
func (w *imageWalk) genOther() {
	r, n := w.r, w.r.Between(1, 2)
	switch r.Below(5) {
	case 0: // a cluster that never set group.version differs from one that downgraded it
		m := &protocol.FeatureLevelRecord{Name: scenario.Pick(r, featureMetadata, featureGroup, featureShare), FeatureLevel: int16(r.Below(2))}
		w.add(0, m)
		w.setEntry("feature "+m.Name, m.FeatureLevel, m.FeatureLevel > 0 || m.Name == featureGroup)
	case 1:
		next := w.entries["producer ids"].(int64) + 1000
		w.add(0, &protocol.ProducerIdsRecord{NextProducerId: next})
		w.entries["producer ids"] = next
	case 2:
		acl := protocol.AccessControlEntryRecord{
			Id: protocol.UUID{byte(n)}, ResourceType: 2, ResourceName: fmt.Sprint(n), PatternType: 3, Principal: "User:a", Host: "*", Operation: 3, PermissionType: 3,
		}
		w.toggle("ACL "+acl.Id.String(), acl, &acl, &protocol.RemoveAccessControlEntryRecord{Id: acl.Id})
	case 3:
		client := protocol.QuotaEntity{EntityType: scenario.Pick(r, "user", "ip"), EntityName: scenario.Pick(r, protocol.NullString{}, protocol.String("default"))}
		m := &protocol.ClientQuotaRecord{Entity: []protocol.QuotaEntity{client}, Key: "producer_byte_rate", Value: float64(n), Remove: r.OneIn(3)}
		w.add(0, m)
		w.setEntry(fmt.Sprint("quota ", m.Entity, m.Key), m.Value, !m.Remove)
	default:
		key := []byte{byte(r.Below(9))}
		user := protocol.UserScramCredentialRecord{Name: "a", Mechanism: int8(n), Salt: key, StoredKey: key, ServerKey: key, Iterations: 4096}
		w.toggle(fmt.Sprint("user ", user.Name, user.Mechanism), user, &user, &protocol.RemoveUserScramCredentialRecord{Name: user.Name, Mechanism: user.Mechanism})
	}
}

// toggle adds the record that creates an entry. If the entry already exists, it may add the record
// that removes it instead.
func (w *imageWalk) toggle(name string, value any, makes, ends protocol.Message) {
	exists := w.entries[name] == nil || w.r.OneIn(2)
	if w.setEntry(name, value, exists); exists {
		w.add(0, makes)
	} else {
		w.add(0, ends)
	}
}
