package api

import (
	"strings"

	"barnabas/core/protocol"
	"barnabas/core/storage"
)

// logDirHealth returns the directory's corrupt ranges and what it has set aside, or nil if there is
// neither.
func logDirHealth(d *storage.Directory) *protocol.DescribeLogDirsHealth {
	health := &protocol.DescribeLogDirsHealth{}
	for _, q := range d.Quarantined() {
		health.Quarantined = append(health.Quarantined, protocol.DescribeLogDirsQuarantined{
			Kind: q.Kind, Topic: q.Topic, Partition: q.Partition, Bytes: q.Bytes,
		})
	}
	for _, l := range d.Logs().All {
		for _, r := range l.CorruptRanges() {
			health.Corrupt = append(health.Corrupt, protocol.DescribeLogDirsCorrupt{
				Topic: l.Name[:strings.LastIndexByte(l.Name, '-')], Partition: l.Partition, Base: int64(r[0]), End: int64(r[1]),
			})
		}
	}
	if len(health.Quarantined)+len(health.Corrupt) == 0 {
		return nil
	}
	return health
}
