//go:build synctests

package backup_test

import (
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/core/protocol"
)

// Each test changes the cluster during a cut, between a cut and its copy, or between two backups.

func TestSimCommitAfterTheLeaseExpires(t *testing.T) {
	expectRestored(t, 3, func(s *site) {
		s.CreateTopic("t", 2)
		writer := s.beginTransaction("a=1")
		s.write(writer, 1, "b=1")
		finish := s.pausedBackup(2, s.describesLog("t", 1))
		began := time.Now()
		check(s.t, writer.EndTransaction(s.t.Context(), kgo.TryCommit))
		if waited := time.Since(began); waited < 500*time.Millisecond || waited > time.Second {
			s.t.Errorf("the commit took %v, want about one lease", waited)
		}
		time.Sleep(time.Second)
		finish()
	})
}

func TestSimCommitWithSomeMarkers(t *testing.T) {
	expectRestored(t, 3, func(s *site) {
		s.CreateTopic("t", 2)
		writer := s.beginTransaction("a=1")
		s.write(writer, 1, "b=1")
		for _, b := range s.Brokers() {
			b.SlowDisk(100 * time.Millisecond)
		}
		check(s.t, writer.EndTransaction(s.t.Context(), kgo.TryCommit))
		s.backup()
	})
}

// What is written just before a topic's end is read may refer to "t", whose end must be read later.
func TestSimReferencesAreCutFirst(t *testing.T) {
	for referrer, schemasTopic := range map[string]string{"__consumer_offsets": "_schemas", "orders": "t"} {
		t.Run(referrer, func(t *testing.T) {
			expectRestored(t, 3, func(s *site) {
				s.CreateTopic("t", 3)
				s.CreateTopic("orders", 1)
				check(s.t, s.admin.CommitAllOffsets(s.t.Context(), "g", kadm.Offsets{"t": {0: {Topic: "t"}}}))
				s.Settle()
				finish := s.pausedBackup(2, s.describesLog(referrer, 0), "--schemas-topic", schemasTopic)
				for partition, pair := range []string{"a=1", "b=1", "c=1"} {
					s.write(s.client, int32(partition), pair)
				}
				finish()
			})
		})
	}
}

func TestSimTopicCreatedDuringTheCut(t *testing.T) {
	expectRestored(t, 1, func(s *site) {
		finish := s.pausedBackup(1, func(m protocol.Message) bool {
			request, ok := m.(*protocol.DescribeClusterRequest)
			return ok && request.Backup.HoldMs > 0
		})
		s.CreateTopic("t", 1)
		check(s.t, s.beginTransaction("a=1").EndTransaction(s.t.Context(), kgo.TryCommit))
		finish()
	})
}

func TestSimValueSupersededAfterTheCut(t *testing.T) {
	expectRestored(t, 1, func(s *site) {
		s.CreateTopic("t", 1, compacted...)
		s.put("a=1", "b=1")
		finish := s.pausedBackup(1, isFetch)
		s.put("a=2")
		s.compact()
		finish()
	})
}

// Compaction stays below the end of the cut, but uses a record that the restore would abort.
func TestSimValueSupersededByAnOpenTransaction(t *testing.T) {
	expectRestored(t, 1, func(s *site) {
		s.CreateTopic("t", 1, compacted...)
		s.put("a=1")
		writer := s.beginTransaction("a=2")
		time.Sleep(time.Second)
		s.put("b=1")
		finish := s.pausedBackup(1, isFetch)
		check(s.t, writer.EndTransaction(s.t.Context(), kgo.TryCommit))
		time.Sleep(5 * time.Second)
		finish()
	})
}

func TestSimTombstonePurgedBetweenBackups(t *testing.T) {
	expectRestored(t, 1, func(s *site) {
		s.CreateTopic("t", 1, compacted...)
		s.put("a=1", "b=1")
		s.backup()
		s.put("a")
		s.compact()
		s.backup()
	})
}

func TestSimTombstonePurgedDuringTheCopy(t *testing.T) {
	expectRestored(t, 1, func(s *site) {
		s.CreateTopic("t", 1, compacted...)
		s.put("a=1")
		s.fill(6)
		s.put("a", "b=1")
		finish := s.pausedBackup(2, isFetch, "--rate", "16KiB/s")
		s.compact()
		finish()
	})
}

// Without its abort marker, a record would take the outcome of the producer's next transaction.
func TestSimMarkerPurgedBetweenBackups(t *testing.T) {
	expectRestored(t, 1, func(s *site) {
		s.CreateTopic("t", 1, compacted...)
		writer := s.beginTransaction("aborted=1")
		s.backup()
		check(s.t, writer.EndTransaction(s.t.Context(), kgo.TryAbort))
		check(s.t, writer.BeginTransaction())
		s.write(writer, 0, "committed=1")
		check(s.t, writer.EndTransaction(s.t.Context(), kgo.TryCommit))
		s.compact()
		s.backup()
	})
}

func TestSimCopyOfACompactedLogShrinks(t *testing.T) {
	expectRestored(t, 1, func(s *site) {
		s.CreateTopic("t", 1, compacted...)
		large := "a=" + strings.Repeat("x", 600_000)
		s.put(large, large)
		before := s.backup()
		s.put("a=1")
		s.compact()
		if after := s.backup(); after.Bytes > before.Bytes/100 {
			s.t.Errorf("restore points have %d and then %d bytes, want far fewer", before.Bytes, after.Bytes)
		}
	})
}

func (s *site) trim(before int64) {
	_, err := s.admin.DeleteRecords(s.t.Context(), kadm.Offsets{"t": {0: {Topic: "t", At: before}}})
	check(s.t, err)
}

func TestSimRecordsDeletedAfterTheCut(t *testing.T) {
	expectRestored(t, 1, func(s *site) {
		s.CreateTopic("t", 1)
		s.put("a=1", "b=1")
		finish := s.pausedBackup(1, isFetch)
		s.put("c=1")
		s.trim(1)
		finish()
	})
}

func TestSimLogStartsInsideACopiedBatch(t *testing.T) {
	expectRestored(t, 1, func(s *site) {
		s.CreateTopic("t", 1)
		s.put("a=1")
		client := s.connect(kgo.ManualFlushing(), kgo.DefaultProduceTopic("t"))
		client.Produce(s.t.Context(), kgo.KeyStringRecord("b", "1"), nil)
		client.Produce(s.t.Context(), kgo.KeyStringRecord("c", "1"), nil)
		check(s.t, client.Flush(s.t.Context()))
		s.backup()
		s.trim(2)
		s.backup().expect(s.t, 0, `"copied_bytes":0`)
	})
}

func TestSimTopicRecreatedAfterTheCut(t *testing.T) {
	expectRestored(t, 1, func(s *site) {
		s.CreateTopic("t", 1)
		s.put("a=1")
		s.backup()
		s.put("b=1")
		finish := s.pausedBackup(1, isFetch)
		_, err := s.admin.DeleteTopic(s.t.Context(), "t")
		check(s.t, err)
		s.CreateTopic("t", 1)
		s.write(s.connect(), 0, "x=1", "y=1", "z=1")
		finish()
	})
}

// Compaction empties the batch at the copy's end, so only the leader epoch shows the truncation.
func TestSimUncleanElectionBetweenBackups(t *testing.T) {
	expectRestored(t, 3, func(s *site) {
		configs := map[string]*string{}
		for _, pair := range append([]string{"unclean.leader.election.enable=true", "min.insync.replicas=1"}, compacted...) {
			name, value, _ := strings.Cut(pair, "=")
			configs[name] = &value
		}
		created, err := s.admin.CreateTopic(s.t.Context(), 1, 2, configs, "t")
		check(s.t, err)
		s.put("a=1")
		topics, err := s.admin.ListTopics(s.t.Context(), created.Topic)
		check(s.t, err)
		replicas := topics["t"].Partitions[0].Replicas
		leader, follower := s.Brokers()[replicas[0]-1], s.Brokers()[replicas[1]-1]
		follower.Stop()
		s.put("lost=1")
		s.backup()
		leader.Kill()
		follower.Restart()
		s.client = s.connect()
		s.put("b=1", "b=2")
		leader.Restart()
		s.compact()
		s.backup()
	})
}

func TestSimFailoverCopiesNothingAgain(t *testing.T) {
	expectRestored(t, 3, func(s *site) {
		s.CreateTopic("t", 1, compacted...)
		s.fill(20)
		s.put("fill0")
		s.compact()
		finish := s.pausedBackup(3, isFetch, "--rate", "16KiB/s")
		s.Leader("t", 0).Kill()
		if r := finish().expect(s.t, 0, "new cut"); r.CopiedBytes != r.Bytes {
			s.t.Errorf("copied bytes: got %d, want %d", r.CopiedBytes, r.Bytes)
		}
	})
}

// To other commands, a paused backup looks like a killed one.
func TestSimSecondBackupResumesTheFirst(t *testing.T) {
	expectRestored(t, 1, func(s *site) {
		s.CreateTopic("t", 1)
		s.fill(40)
		began := time.Now()
		finish := s.pausedBackup(11, isFetch, "--rate", "2000")
		if took := time.Since(began); took < 15*time.Second || took > 17*time.Second {
			s.t.Errorf("32 KB at 2 KB/s took %v", took)
		}
		run("backup", "list", "--from", s.target).expect(s.t, 1, "has no restore points")
		if r := s.backup(); r.CopiedBytes > r.Bytes/2 {
			s.t.Errorf("the second backup copied %d of %d bytes, want less than half", r.CopiedBytes, r.Bytes)
		}
		run("backup", "prune", "--from", s.target, "--point", "latest", "--yes", "--allow-none").expect(s.t, 0)
		finish().expect(s.t, 0, "KiB/s")
	})
}

func TestSimOfflinePartitionFailsTheBackup(t *testing.T) {
	expectRestored(t, 3, func(s *site) {
		_, err := s.admin.CreateTopic(s.t.Context(), 1, 1, nil, "t")
		check(s.t, err)
		s.put("a=1")
		s.backup()
		leader := s.Leader("t", 0)
		leader.Stop()
		s.backupWith(func(protocol.Message) {}, "--timeout", "10s").expect(s.t, 1, "--timeout: partition t-0: it has no leader")
		leader.Restart()
	})
}

// The trim invalidates the first cut, and every partition has a new record by the second.
func TestSimTrimRepeatsFewRequests(t *testing.T) {
	const partitions = 300
	expectRestored(t, 1, func(s *site) {
		s.CreateTopic("events", partitions)
		s.CreateTopic("t", 1)
		writeEvents := func() {
			records := make([]*kgo.Record, partitions)
			for i := range records {
				records[i] = &kgo.Record{Topic: "events", Partition: int32(i)}
			}
			check(s.t, s.client.ProduceSync(s.t.Context(), records...).FirstErr())
		}
		writeEvents()
		s.put("a=1", "b=1")
		var mu sync.Mutex
		var fetches []*protocol.FetchRequest
		finish := s.pausedBackup(1, func(m protocol.Message) bool {
			mu.Lock()
			defer mu.Unlock()
			if request, ok := m.(*protocol.FetchRequest); ok {
				fetches = append(fetches, request)
			}
			return isFetch(m)
		})
		s.trim(1)
		writeEvents()
		s.put("c=1")
		finish().expect(s.t, 0, "new cut")
		isAlone := func(m *protocol.FetchRequest) bool { return len(m.Topics) == 1 && len(m.Topics[0].Partitions) == 1 }
		if len(fetches) > 10 || !slices.ContainsFunc(fetches, isAlone) {
			s.t.Errorf("got %d fetches, want at most 10, and one for the trimmed partition alone", len(fetches))
		}
	})
}

func TestSimStalledCommitIsNamed(t *testing.T) {
	expectRestored(t, 3, func(s *site) {
		_, err := s.admin.CreateTopic(s.t.Context(), 1, 3, map[string]*string{"min.insync.replicas": new("3")}, "t")
		check(s.t, err)
		writer := s.beginTransaction("a=1")
		follower := s.Brokers()[(slices.Index(s.Brokers(), s.Leader("t", 0))+1)%3]
		follower.Stop()
		time.Sleep(5 * time.Second)
		check(s.t, writer.EndTransaction(s.t.Context(), kgo.TryCommit))
		var holds atomic.Int32
		s.backupWith(func(m protocol.Message) {
			if request, ok := m.(*protocol.DescribeClusterRequest); ok && request.Backup.HoldMs > 0 {
				holds.Add(1)
			}
		}, "--timeout", "20s").expect(s.t, 1, "min.insync.replicas", "under-replicated partitions")
		if got := holds.Load(); got != 2 {
			s.t.Errorf("holds: got %d, want one on each running broker", got)
		}
		follower.Restart()
		s.backup()
	})
}

// A removal during the rate limit's pause has not affected the batches that were read before it.
func TestSimRateLimitDoesNotDelayTheCheckForRemovals(t *testing.T) {
	expectRestored(t, 3, func(s *site) {
		s.CreateTopic("t", 1)
		s.write(s.connect(kgo.ProducerBatchCompression(kgo.NoCompression())), 0, "a="+strings.Repeat("v", 2000))
		var fetchedAt time.Time
		began, delay, describes := time.Now(), time.Hour, s.describesLog("t", 0)
		s.backupWith(func(m protocol.Message) {
			if _, isFetch := m.(*protocol.FetchRequest); isFetch {
				fetchedAt = time.Now()
			} else if describes(m) && !fetchedAt.IsZero() {
				delay = min(delay, time.Since(fetchedAt))
			}
		}, "--rate", "1KB/s").expect(s.t, 0)
		if took := time.Since(began); delay > 100*time.Millisecond || took < time.Second {
			s.t.Errorf("the check followed the fetch after %v, in a backup of %v", delay, took)
		}
	})
}
