package api

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"barnabas/core/config"
	"barnabas/core/internal/history"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// serveBackup provides what a backup cannot get from Kafka's requests: the metadata, a hold of
// commits, the progress of compaction, and a record of completed backups. It requires ClusterAction, as a
// fetch of the metadata log does. An export that would have credentials the client may not read is
// denied as a whole, so that no backup lacks them.
func (h *Handlers) serveBackup(t *task.Task, r *wire.Request, q *protocol.BackupQuery) (*protocol.BackupState, error) {
	if !h.AllowsCluster(r, OperationClusterAction) {
		return nil, protocol.ErrClusterAuthorizationFailed
	}
	hasCredentials := q.ExportsMetadata && h.image().Auxiliary.Credentials.Len() > 0
	if hasCredentials && !h.AllowsCredentials(r) {
		return nil, fmt.Errorf("%w: a backup has the credentials of all users, so %s must be in super.users, "+
			"or have an ACL for ClusterAction on the cluster", protocol.ErrClusterAuthorizationFailed, r.Client().Principal)
	}
	// The commits are read before the hold ends, because that decides the waiting ones.
	state := &protocol.BackupState{MetadataEnd: int64(h.image().End), Commits: h.transactions.commits}
	state.IsCommitting = len(q.Logs) == 0 && h.transactions.isCommitting()
	switch hold := &h.transactions.hold; {
	case q.HoldMs > 0:
		hold.begin(h.env.Loop, r.Connection().ID(), time.Duration(q.HoldMs)*time.Millisecond)
	case q.EndsHold && hold.connection == r.Connection().ID():
		hold.end()
	}
	if q.ExportsMetadata {
		batch, err := h.exportMetadata(t)
		if err != nil {
			return nil, err
		}
		state.Metadata = batch
	}
	for _, log := range q.Logs {
		state.Logs = append(state.Logs, h.describeLogForBackup(r, log))
		h.slicer.charge(t, 1)
	}
	return state, nil
}

const (
	maxBackupLocations  = 16
	maxLocationKeyBytes = 32
)

// recordBackup stores the time and the location of a completed backup in the metadata, and tells
// done whether that has succeeded.
func (h *Handlers) recordBackup(location string, done func(isRecorded bool)) {
	if len(location) > maxLocationKeyBytes || strings.Contains(location, ",") {
		done(false)
		return
	}
	known, _ := h.image().BrokerSetting(history.Broker, string(history.BackupLocations))
	others := slices.DeleteFunc(strings.Split(known, ","), func(key string) bool { return key == location || key == "" })
	locations := slices.Insert(others[:min(len(others), maxBackupLocations-1)], 0, location)
	request := &protocol.IncrementalAlterConfigsRequest{Resources: []protocol.IncrementalAlterConfigsResource{{
		ResourceType: metadata.ResourceBroker, ResourceName: history.Broker,
		Configs: []protocol.IncrementalAlterableConfig{
			{Name: string(history.BackupTime), Value: protocol.String(strconv.FormatInt(int64(h.env.Clock.Wall()), 10))},
			{Name: string(history.BackupLocations), Value: protocol.String(strings.Join(locations, ","))},
		},
	}}}
	h.controller.Send(request, func(m protocol.Message) {
		rows := m.(*protocol.IncrementalAlterConfigsResponse).Responses
		done(len(rows) == 1 && rows[0].ErrorCode == protocol.ErrNone)
	})
}

// exportMetadata returns the image at the time of the call as one batch. It omits the configs whose
// values DescribeConfigs hides.
func (h *Handlers) exportMetadata(t *task.Task) ([]byte, error) {
	if h.image().InTransaction() {
		return nil, fmt.Errorf("%w: a metadata transaction is open", protocol.ErrNotController)
	}
	batch := record.NewBuilder(nil, 0, 0)
	for _, m := range h.image().Records() {
		c, isConfig := m.Message.(*protocol.ConfigRecord)
		if isConfig && !metadata.IsHistory(c) && config.TypeOf(c.ResourceType, c.Name).IsSecret() {
			continue
		}
		value, err := protocol.AppendRecord(nil, m)
		if err != nil {
			return nil, err
		}
		batch.Append(0, nil, value)
		h.slicer.charge(t, 1)
	}
	return batch.Finish(0), nil
}

func (h *Handlers) describeLogForBackup(r *wire.Request, q protocol.BackupLogQuery) protocol.BackupLogState {
	p, err := h.findReplica(r, OperationClusterAction, "", q.TopicId, q.Partition)
	if err == nil {
		err = p.CheckLeader(q.LeaderEpoch)
	}
	if err == nil && p.VisibleEnd() < p.EpochStart() { // the previous leader may have acknowledged more
		err = protocol.ErrOffsetNotAvailable
	}
	if err != nil {
		code, _ := errorCode(err)
		return protocol.BackupLogState{ErrorCode: code}
	}
	log, end := p.Log, p.HighWatermark()
	epochBefore := func(offset record.Offset) int32 {
		if offset <= log.Start() || offset > end {
			return -1
		}
		return int32(log.Epochs().At(offset - 1))
	}
	purgedEnd, purges := storage.MatcherOf(log).Purged()
	return protocol.BackupLogState{
		Start: int64(log.Start()), LastStableOffset: int64(log.LastStableOffset(end)), HighWatermark: int64(end),
		LastEpoch: epochBefore(end), EpochBefore: epochBefore(record.Offset(q.EpochBefore)), LocalBytes: log.Bytes(),
		CompactedEnd: int64(log.CleanEnd()), CleanEnd: int64(storage.MatcherOf(log).CleanEnd().Offset),
		PurgedEnd: int64(purgedEnd), Purges: purges,
	}
}
