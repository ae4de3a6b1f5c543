//go:build linux

package main

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/net/objectstore/s3test"
)

// objectStore is a fake S3 server in this process. It shares the processors and the disk with the
// brokers, and verifies the MD5 of each upload.
type objectStore struct {
	server *httptest.Server
	dir    string
	delay  atomic.Int64 // nanoseconds added to each request
	isDown atomic.Bool

	puts, gets, others, bytesSent atomic.Int64
}

// storeCounts is a reading of the store's counters.
type storeCounts struct{ puts, gets, others, bytesSent float64 }

func (r *run) startStore() *objectStore {
	s := &objectStore{dir: filepath.Join(r.dir, "store")}
	r.step("start the store", func() error { return os.Mkdir(s.dir, 0o700) })
	handler := s3test.Handler(s.dir)
	s.server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		time.Sleep(time.Duration(s.delay.Load()))
		if s.isDown.Load() {
			s3test.WriteError(w, http.StatusServiceUnavailable, "ServiceUnavailable", "down for a measurement")
			return
		}
		var first, last int64
		switch _, err := fmt.Sscanf(request.Header.Get("Range"), "bytes=%d-%d", &first, &last); {
		case request.Method == http.MethodPut:
			s.puts.Add(1)
		case err == nil:
			s.gets.Add(1)
			if info, err := os.Stat(filepath.Join(s.dir, strings.TrimPrefix(request.URL.Path, "/"+s3test.Bucket))); err == nil {
				s.bytesSent.Add(max(min(last+1, info.Size())-first, 0))
			}
		default:
			s.others.Add(1)
		}
		handler.ServeHTTP(w, request)
	}))
	return s
}

// close kills the brokers, and deletes the objects.
func (s *objectStore) close(r *run) {
	r.removeBrokers()
	s.server.Close()
	r.err = errors.Join(r.err, os.RemoveAll(s.dir))
}

// takeCounts returns the counts since the last call.
func (s *objectStore) takeCounts() storeCounts {
	return storeCounts{float64(s.puts.Swap(0)), float64(s.gets.Swap(0)), float64(s.others.Swap(0)), float64(s.bytesSent.Swap(0))}
}

// brokerConfigs enable tiered storage. The short delays keep a run's time and disk space small.
func (s *objectStore) brokerConfigs() []string {
	return []string{
		"remote.log.storage.system.enable=true", "remote.log.storage.url=s3://" + s3test.Bucket + "/scale",
		"remote.log.storage.s3.endpoint=" + s.server.URL, "remote.log.storage.s3.access.key.id=" + s3test.AccessKey,
		"remote.log.storage.s3.secret.access.key=" + s3test.SecretKey,
		"remote.log.manager.task.interval.ms=1000", "log.segment.delete.delay.ms=1000",
	}
}

// Special timestamps of ListOffsets.
const (
	latestOffset       = -1
	localStartOffset   = -4
	latestTieredOffset = -5
)

// sumOffsets returns the sum of one kind of offset over all partitions.
func (t *topics) sumOffsets(timestamp int64) (sum int64, _ error) {
	c := t.newClient()
	defer c.close()
	err := t.forEachLeader(c, t.allIndexes(), func(c *conn, indexes []int) (rest []int, err error) {
		for _, index := range indexes {
			name, partition := t.partition(index)
			response, err := call[*kmsg.ListOffsetsResponse](c, &kmsg.ListOffsetsRequest{
				ReplicaID: -1, Topics: []kmsg.ListOffsetsRequestTopic{{
					Topic:      name,
					Partitions: []kmsg.ListOffsetsRequestTopicPartition{{Partition: partition, CurrentLeaderEpoch: -1, Timestamp: timestamp}},
				}},
			}, 9)
			if err == nil {
				err = codeError(response.Topics[0].Partitions[0].ErrorCode)
			}
			if err != nil {
				return indexes, err
			}
			sum, indexes = sum+response.Topics[0].Partitions[0].Offset, indexes[1:]
		}
		return nil, nil
	})
	return sum, err
}

// awaitEvicted returns an action that waits until the leaders have at most localBytes on disk.
func (t *topics) awaitEvicted(localBytes int) func() error {
	return func() error {
		return t.retry(200*time.Millisecond, func() error {
			end, endErr := t.sumOffsets(latestOffset)
			start, startErr := t.sumOffsets(localStartOffset)
			if local := int(end-start) * t.batchBytes; local > localBytes {
				return fmt.Errorf("local bytes: got %d, want at most %d", local, localBytes)
			}
			return errors.Join(endErr, startErr)
		})
	}
}
