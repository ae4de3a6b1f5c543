package client

import (
	"fmt"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/plan"
)

// TieringState is what the simulator knows about the tiering of a partition at one broker. It is
// zero if the partition has never been tiered.
type TieringState struct {
	WasTiered         bool
	IsTiered          bool  // according to the broker's metadata
	Changes           int   // how often the broker has opened the replica, emptied it or changed IsTiered
	Start, LocalStart int64 // of the broker's replica
	RemoteEnd         int64 // the highest local start offset that it has had above its log start offset
	UploadedEnd       int64 // the highest end offset of any object that has reached the store
}

// TieringConfigs returns the topic configs that one of plan.TierChanges sets. An empty value deletes
// the override.
func TieringConfigs(change string) []plan.Setting {
	enable, noCopy, deletes, age, bytes := "true", "", "", "", ""
	switch change {
	case plan.TierEvict:
		age, bytes = "-2", "0"
	case plan.TierPause:
		noCopy, age, bytes = "true", "-2", "-2"
	case plan.TierDisable:
		enable, deletes = "false", "true"
	}
	return []plan.Setting{
		{Name: "remote.storage.enable", Value: enable},
		{Name: "remote.log.copy.disable", Value: noCopy},
		{Name: "remote.log.delete.on.disable", Value: deletes},
		{Name: "local.retention.ms", Value: age},
		{Name: "local.retention.bytes", Value: bytes},
	}
}

// ChangeTiering starts a task that applies one of plan.TierChanges to the topic. It retries until
// the topic exists, or until stopAt.
func (c *Client) ChangeTiering(topic, change string, stopAt task.Instant) {
	var configs []string
	for _, s := range TieringConfigs(change) {
		configs = append(configs, s.Name, s.Value)
	}
	request := protocoltest.IncrementalAlterConfigs(ResourceTopic, topic, configs...)
	c.Go("change tiering", func(t *task.Task) {
		for ; c.Now() < stopAt; c.BackOff(t) {
			code, ok := c.sendOnce(t, c.RandomBroker(), request, 1, func(m protocol.Message) protocol.Error {
				return m.(*protocol.IncrementalAlterConfigsResponse).Responses[0].ErrorCode
			})
			switch {
			case !ok || IsRetriable(code):
				continue
			case code == protocol.ErrNone:
				c.Hooks().CountChange("Tier")
			default:
				c.Hooks().Violate("WrongAnswer", fmt.Sprintf("tiering change %s of topic %s: %v", change, topic, code))
			}
			return
		}
	})
}

// isRemote reports whether the broker at address has had the offset only in the object store.
func (c *Client) isRemote(part ledger.Partition, address string, offset int64) bool {
	return offset < c.Hooks().Tiering(part, address).RemoteEnd
}

// checkFetchError checks that a fault of the disk explains a KAFKA_STORAGE_ERROR, or for a remote
// offset one of the object store. It ignores other codes.
func (c *Consumer) checkFetchError(address string, offset int64, code protocol.Error, sentAt task.Instant) {
	if hooks := c.client.Hooks(); c.client.isRemote(c.plan.Partition, address, offset) {
		hooks.Examined(excuse.RemoteReadError, address, sentAt)
		if code == protocol.ErrKafkaStorageError && hooks.Excused(excuse.RemoteReadError, address, code, sentAt) {
			return
		}
	}
	c.client.checkLogError("fetch", c.plan.Partition, address, code, sentAt)
}
