package view

import (
	"slices"
	"strconv"

	"barnabas/core/config"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/raft"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/storage"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/checks/ledger"
)

// LogKey identifies a partition by topic ID and index.
type LogKey = excuse.Key

// MetadataKey identifies the metadata log.
var MetadataKey = LogKey{Topic: protocol.MetadataTopicID()}

// KeyOf returns the key of a partition.
func KeyOf(p *metadata.Partition) LogKey { return LogKey{Topic: p.TopicID, Partition: p.ID} }

// KeyOfLog returns the key of a log's partition.
func KeyOfLog(log *storage.Log) LogKey { return LogKey{Topic: log.TopicID, Partition: log.Partition} }

// PartitionsOf returns the partitions of those of the topics that exist.
func PartitionsOf(image *metadata.Image, topics []protocol.UUID) (all []*metadata.Partition) {
	for _, id := range topics {
		if t := image.Topic(id); t != nil {
			for _, p := range t.Partitions.All {
				all = append(all, p)
			}
		}
	}
	return all
}

// Partitions yields the committed metadata of all partitions of a cluster.
func (s *State) Partitions(yield func(*metadata.Partition) bool) {
	for _, t := range s.Image.Topics.All {
		for _, p := range t.Partitions.All {
			if !yield(p) {
				return
			}
		}
	}
}

// AnyPartition reports whether any of Partitions matches.
func (s *State) AnyPartition(matches func(*metadata.Partition) bool) bool {
	for p := range s.Partitions {
		if matches(p) {
			return true
		}
	}
	return false
}

// Partition returns the committed metadata of a partition of a cluster, or nil.
func (s *State) Partition(key LogKey) *metadata.Partition {
	return s.Image.Partition(key.Topic, key.Partition)
}

// PartitionByName is Partition by topic name.
func (s *State) PartitionByName(p ledger.Partition) *metadata.Partition {
	if t := s.Image.Topics.At(p.Topic); t != nil {
		return t.Partitions.At(p.Index)
	}
	return nil
}

// CoordinatorPartition returns the partition of an internal topic that stores the key, or nil if
// the image has no such topic. It uses Java's String.hashCode, assuming ASCII.
func CoordinatorPartition(image *metadata.Image, topic protocol.InternalTopic, key string) *metadata.Partition {
	t, hash := image.Topics.At(topic.String()), int32(0)
	if t == nil {
		return nil
	}
	for _, c := range []byte(key) {
		hash = 31*hash + int32(c)
	}
	return t.Partitions.At(int32(max(int64(hash), -int64(hash)) % int64(t.Partitions.Len())))
}

// IsInSync reports whether the broker must have all acknowledged records of the partition, because
// it is in the committed ISR or is the only broker.
func (s *State) IsInSync(id int32, key LogKey) bool {
	return !s.IsCluster() || s.Partition(key) != nil && s.Partition(key).IsInISR(id)
}

// MinISR returns the min.insync.replicas that a leader applies to a partition with that many replicas.
// Without a leader, it uses the config of the first broker that could lead.
func (s *State) MinISR(leader int32, topic string, replicas int) int {
	b := s.Broker(leader)
	if b == nil {
		b = s.Broker(s.DataBrokerIDs()[0])
	}
	return MinISR(s.Image, b.Config, topic, replicas)
}

// MinISR returns the min.insync.replicas that a node with that image and static config applies to a
// partition with that many replicas (rules S3 and S41).
func MinISR(image *metadata.Image, static *config.Settings, topic string, replicas int) int {
	const name = "min.insync.replicas"
	text, given := image.Setting(topic, name)
	if !given {
		text, given = image.BrokerSetting("", name)
	}
	if n, err := strconv.Atoi(text); given && err == nil {
		return min(n, replicas)
	}
	if static.IsExplicit(name) {
		return min(static.Int(name), replicas)
	}
	return UnsetMinISR(image, replicas)
}

// UnsetMinISR returns what an unset min.insync.replicas means for that many replicas.
func UnsetMinISR(image *metadata.Image, replicas int) int {
	if _, isRaised := image.BrokerSetting("2147483647", "replication.min.isr"); isRaised && replicas >= 3 {
		return 2
	}
	return 1
}

// LeaderReplica returns the partition's replica on its leader, or nil if that broker does not know
// yet that it leads.
func (s *State) LeaderReplica(p *metadata.Partition) *replica.Partition {
	b := s.Broker(p.Leader)
	if b == nil || !b.Up {
		return nil
	}
	if led := b.Replica(KeyOf(p)); led != nil && led.IsLeader() {
		if _, epoch := led.Leader(); epoch == record.LeaderEpoch(p.LeaderEpoch) {
			return led
		}
	}
	return nil
}

// IsLedAt reports whether the broker at the address is the partition's elected leader and knows it,
// and has no zombie that could respond instead. p may be nil.
func (s *State) IsLedAt(p *metadata.Partition, address string) bool {
	return p != nil && s.LeaderReplica(p) != nil && s.ZombieOf(p.Leader) == nil && s.Broker(p.Leader).Address == address
}

// IsVoter reports whether the node ID is in the committed voter set, regardless of its directory
// ID, or is one of the plan's voters before a set is committed.
func (s *State) IsVoter(id int32) bool {
	if len(s.VoterSet) == 0 {
		return s.Plan.IsVoter(int(id))
	}
	return slices.ContainsFunc(s.VoterSet, func(v raft.Voter) bool { return v.ID == id })
}

// VotersHaveDirectoryIDs reports whether the committed voter set includes directory IDs.
func (s *State) VotersHaveDirectoryIDs() bool {
	return len(s.VoterSet) > 0 && !s.VoterSet[0].Directory.IsZero()
}

// IsFenced reports whether the broker is fenced or not registered in the committed metadata.
func (s *State) IsFenced(id int32) bool {
	registered, ok := s.Image.Brokers.Get(id)
	return !ok || registered.Fenced
}

// RegisteredEpoch returns the broker epoch in the committed metadata, or 0.
func (s *State) RegisteredEpoch(id int32) int64 {
	if registered, ok := s.Image.Brokers.Get(id); ok {
		return registered.Epoch
	}
	return 0
}

// HasUndetectedDiskLoss reports whether the broker has lost its disk and not registered since.
func (s *State) HasUndetectedDiskLoss(b *Broker) bool {
	return b.DiskLostInEpoch > 0 && b.DiskLostInEpoch == s.RegisteredEpoch(b.ID)
}

// HasUnreportedPowerLoss reports whether the broker lost unsynced records and has not registered
// since. Until then, a fetch of its previous process can still get it added to an ISR.
func (s *State) HasUnreportedPowerLoss(b *Broker) bool {
	return b.LostAckedDataInEpoch > 0 && b.LostAckedDataInEpoch == s.RegisteredEpoch(b.ID)
}

// IsRegisteredUnmounted reports whether the broker's registration names the directory that it no
// longer uses. The controller does not know that until the broker registers again.
func (s *State) IsRegisteredUnmounted(b *Broker) bool {
	if b.UnmountedDirectory.IsZero() {
		return false
	}
	registered, ok := s.Image.Brokers.Get(b.ID)
	return ok && slices.Contains(registered.LogDirs, b.UnmountedDirectory)
}
