package admin

import (
	"bytes"
	"slices"
	"strings"

	"barnabas/core/config"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/sim/internal/scenarios/ops"
	"barnabas/sim/scenario"
)

// This file checks the queries of barnabas backup (rule T20): the state of logs, the export of the
// metadata, and the record of a completed backup.

const (
	backedUpTopic = "orders"
	// The metadata has the locations of backups as a config of a broker ID that no node has (rule K2).
	historyBroker, backupLocations = "2147483647", "backup.locations"
)

func operatorSetup(d *scenario.Draws) scenario.Setup {
	return scenario.Setup{Brokers: scenario.Pick(d, 1, 1, 3)}.With(
		"authorizer.class.name", config.StandardAuthorizer, "super.users", "User:ANONYMOUS")
}

func playOperatorQueries(r *scenario.Run) {
	checkBackupLogs(r)
	checkBackupMetadata(r)
	checkBackupRecord(r)
	playLoggers(r)
}

func queryBackup(c *scenario.Conn, q protocol.BackupQuery) *protocol.DescribeClusterResponse {
	request := protocol.NewDescribeClusterRequest()
	request.Backup = &q
	return scenario.Call[*protocol.DescribeClusterResponse](c, request, scenario.Latest)
}

// checkBackupLogs describes a log with several leader epochs, deleted records and an open transaction.
func checkBackupLogs(r *scenario.Run) {
	id := r.MakeTopic(backedUpTopic, 1)
	var epochs []int32 // by offset
	write := func(b *scenario.Batch) {
		request := r.ProduceRequest(backedUpTopic, 0, b.Bytes())
		if b.Transactional {
			request.TransactionalId = protocol.String("open")
		}
		r.Expect(scenario.Call[protocol.Message](r.To(r.Leader(backedUpTopic, 0)), request, 11))
		epochs = append(epochs, r.Partition(backedUpTopic, 0).LeaderEpoch)
	}
	for range r.Between(2, 6) {
		write(r.Values("value"))
		if r.OneIn(2) {
			r.ElectLeader(backedUpTopic, 0, scenario.Pick(r, r.Brokers()...))
		}
	}
	start, stable := int64(r.Below(len(epochs))), int64(len(epochs))
	ops.DeleteRecords(r, backedUpTopic, 0, start)
	open, producer := r.Values("open"), ops.NewProducer(r, "open")
	open.Producer, open.Transactional = &producer, true
	ops.AddPartition(r, "open", producer, backedUpTopic, 0)
	write(open)

	p, end := r.Partition(backedUpTopic, 0), int64(len(epochs))
	for before := range end + 2 {
		r.Step("ask for the leader epoch before offset %d", before)
		q := protocol.BackupLogQuery{TopicId: id, LeaderEpoch: p.LeaderEpoch, EpochBefore: before}
		got := queryBackup(r.To(p.Leader), protocol.BackupQuery{Logs: []protocol.BackupLogQuery{q}}).Backup.Logs[0]
		want := protocol.BackupLogState{
			Start: start, LastStableOffset: stable, HighWatermark: end, LastEpoch: p.LeaderEpoch, EpochBefore: -1,
			LocalBytes: got.LocalBytes, CompactedEnd: got.CompactedEnd, CleanEnd: got.CleanEnd, PurgedEnd: got.PurgedEnd,
		}
		if before > start && before <= end {
			want.EpochBefore = epochs[before-1]
		}
		scenario.Same(r, "state of the log", got, want)
	}
	for _, broker := range r.Brokers() {
		want := []protocol.Error{protocol.ErrUnknownLeaderEpoch, protocol.ErrUnknownTopicId}
		logs := []protocol.BackupLogQuery{{TopicId: id, LeaderEpoch: p.LeaderEpoch + 1}, {TopicId: protocol.UUID{9}}}
		if broker != p.Leader {
			want, logs = append(want, protocol.ErrNotLeaderOrFollower), append(logs, protocol.BackupLogQuery{TopicId: id, LeaderEpoch: p.LeaderEpoch})
		}
		scenario.Same(r, "errors of invalid queries", scenario.Codes(queryBackup(r.To(broker), protocol.BackupQuery{Logs: logs})), want)
	}
}

// checkBackupMetadata requires that an export has the topics and the credentials but no secret config, and
// that a user without ClusterAction gets none.
func checkBackupMetadata(r *scenario.Run) {
	const secret = "a secret of the broker"
	change := protocoltest.IncrementalAlterConfigs(scenario.BrokerSettings, "1", clientListener(r)+"ssl.key.password", secret)
	r.Expect(scenario.Call[protocol.Message](r.To(1), change, scenario.Latest))
	r.Expect(scenario.CallController[protocol.Message](r, &protocol.AlterUserScramCredentialsRequest{
		Upsertions: []protocol.ScramCredentialUpsertion{
			{Name: "carol", Mechanism: 1, Iterations: 4096, Salt: []byte("salt"), SaltedPassword: make([]byte, 32)},
		},
	}, scenario.Latest))
	export := protocol.BackupQuery{ExportsMetadata: true}
	denied := queryBackup(r.Connect(1, scenario.Identity{User: "ann"}), export)
	r.Expect(denied, protocol.ErrClusterAuthorizationFailed)
	scenario.Same(r, "export for an unauthorized user", denied.Backup, nil)

	response := queryBackup(r.Any(), export)
	r.Expect(response)
	if bytes.Contains(response.Backup.Metadata, []byte(secret)) {
		r.Wrong("the exported metadata has the value of ssl.key.password")
	}
	batches, err := scenario.ParseBatches(response.Backup.Metadata)
	scenario.Same(r, "error of decoding the export", err, nil)
	var topics, users []string
	for _, one := range batches[0].Records {
		decoded, err := protocol.DecodeRecord(one.Value)
		scenario.Same(r, "error of decoding an exported record", err, nil)
		switch m := decoded.Message.(type) {
		case *protocol.TopicRecord:
			topics = append(topics, m.Name)
		case *protocol.UserScramCredentialRecord:
			users = append(users, m.Name)
		}
	}
	scenario.Same(r, "exported topics", slices.Sorted(slices.Values(topics)), r.Image().Topics.Keys())
	scenario.Same(r, "exported users", users, []string{"carol"})
}

// checkBackupRecord completes backups. The metadata lists each location once, the latest first.
func checkBackupRecord(r *scenario.Run) {
	var want []string
	for _, key := range scenario.Shuffled(r, []string{"first", "second", "first", "a,b", strings.Repeat("k", 33)}) {
		r.Step("complete a backup to %s", key)
		isValid := key == "first" || key == "second"
		if isValid {
			want = distinct(append([]string{key}, want...))
		}
		response := queryBackup(r.Any(), protocol.BackupQuery{CompletedTo: key})
		r.Expect(response)
		scenario.Same(r, "whether the backup is recorded", response.Backup.IsRecorded, isValid)
		r.AwaitMetadata()
		got, _ := r.Image().BrokerSetting(historyBroker, backupLocations)
		scenario.Same(r, "recorded locations", got, strings.Join(want, ","))
	}
}
