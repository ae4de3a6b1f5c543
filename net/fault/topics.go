package fault

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"barnabas/core/protocol"
)

// pollInterval is the time between two checks of the cluster's metadata.
const pollInterval = 10 * time.Millisecond

// CreateTopic creates a topic through a responsive broker, exempt from request faults. A count of
// -1 means the broker's default.
func (a *Machines) CreateTopic(topic string, partitions int32, replicas int16, configs map[string]string) error {
	at, err := a.anyAddress()
	if err != nil {
		return err
	}
	wanted := protocol.CreatableTopic{Name: topic, NumPartitions: partitions, ReplicationFactor: replicas}
	for _, name := range slices.Sorted(maps.Keys(configs)) {
		config := protocol.CreatableTopicConfig{Name: name, Value: protocol.String(configs[name])}
		wanted.Configs = append(wanted.Configs, config)
	}
	request := protocol.NewCreateTopicsRequest()
	request.Topics = []protocol.CreatableTopic{wanted}
	response, err := roundTrip[*protocol.CreateTopicsResponse](at, request)
	if err != nil {
		return err
	}
	if result := response.Topics[0]; result.ErrorCode != protocol.ErrNone {
		return fmt.Errorf("cannot create topic %q: %w: %s", topic, result.ErrorCode, result.ErrorMessage.Value)
	}
	// The broker's metadata may lag behind the controller's response.
	for deadline := time.Now().Add(waitTimeout); ; time.Sleep(pollInterval) {
		if _, err := partitionAt(at, topic, func(int) int32 { return 0 }); err == nil || time.Now().After(deadline) {
			return err
		}
	}
}

// Leader returns the broker that leads a partition. If that broker is down, paused or isolated, it
// waits for the failover. Its requests are exempt from request faults.
func (a *Machines) Leader(topic string, partition int32) (int32, error) {
	for deadline := time.Now().Add(waitTimeout); ; time.Sleep(pollInterval) {
		leader, err := a.confirmedLeader(topic, partition)
		if err != nil || leader >= 0 {
			return leader, err
		}
		if time.Now().After(deadline) {
			return -1, fmt.Errorf("%s-%d has no available leader after %v", topic, partition, waitTimeout)
		}
	}
}

// confirmedLeader returns the leader with the highest epoch that any responsive broker knows, or -1
// unless that broker confirms it. It fails if no broker knows the partition.
func (a *Machines) confirmedLeader(topic string, partition int32) (int32, error) {
	var newest *protocol.MetadataResponsePartition
	views, failure := map[int32]*protocol.MetadataResponsePartition{}, errNoBroker
	for _, id := range a.ids() {
		at := a.Of(id).reachableAddress()
		if at == "" {
			continue
		}
		view, err := partitionAt(at, topic, func(int) int32 { return partition })
		if err != nil {
			failure = err
			continue
		}
		if views[id] = view; newest == nil || view.LeaderEpoch > newest.LeaderEpoch {
			newest = view
		}
	}
	if newest == nil {
		return -1, failure
	}
	if own := views[newest.LeaderId]; own == nil || own.LeaderEpoch != newest.LeaderEpoch {
		return -1, nil
	}
	return newest.LeaderId, nil
}
