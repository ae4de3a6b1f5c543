package console

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// disks is a sample of the brokers' log directories.
type disks struct {
	brokers  map[int32]*diskUse
	topics   map[string]int64 // bytes of all replicas
	warnings warnings
}

type diskUse struct {
	LogBytes   int64 `json:"log_bytes"`
	TotalBytes int64 `json:"total_bytes"` // of the file systems; 0 if unknown
	FreeBytes  int64 `json:"free_bytes"`
}

type logDirReplica = kmsg.DescribeLogDirsResponseDirTopicPartition

// logDirsPace is the number of replicas whose size is requested per interval.
const logDirsPace = 200

func (c *console) loadDisks(*disks) (*disks, time.Duration) {
	d := &disks{topics: make(map[string]int64)}
	replicas := 0
	d.brokers = c.describeLogDirs(c.topology.get(), nil, &d.warnings, func(_ int32, id partitionID, r *logDirReplica) {
		d.topics[id.topic] += r.Size
		replicas++
	})
	return d, max(3*c.interval, c.pace(replicas, logDirsPace))
}

// describeLogDirs visits the replicas of a topic, or of all topics if it is nil, and returns the
// disk use of the brokers that responded.
func (c *console) describeLogDirs(t *topology, only *topic, w *warnings, visit func(broker int32, id partitionID, r *logDirReplica)) map[int32]*diskUse {
	var selection []kmsg.DescribeLogDirsRequestTopic
	if only != nil {
		selection = []kmsg.DescribeLogDirsRequestTopic{{Topic: only.name}}
		for _, id := range only.partitionIDs() {
			selection[0].Partitions = append(selection[0].Partitions, id.index)
		}
	}
	all := make(map[int32]*diskUse)
	gather(c, t, w, func(*broker) kmsg.Request {
		return &kmsg.DescribeLogDirsRequest{Topics: selection}
	}, func(b *broker, response *kmsg.DescribeLogDirsResponse) {
		if !w.check("disk use", response.ErrorCode) {
			return
		}
		use := &diskUse{}
		for _, dir := range response.Dirs {
			if !w.check(fmt.Sprintf("log directory of broker %d", b.ID), dir.ErrorCode) {
				continue
			}
			all[b.ID] = use
			use.TotalBytes += max(dir.TotalBytes, 0)
			use.FreeBytes += max(dir.UsableBytes, 0)
			for _, x := range dir.Topics {
				for i := range x.Partitions {
					p := &x.Partitions[i]
					use.LogBytes += p.Size
					visit(b.ID, partitionID{x.Topic, p.Partition}, p)
				}
			}
		}
	})
	return all
}
