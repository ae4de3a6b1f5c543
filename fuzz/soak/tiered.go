//go:build unix

package main

import (
	"cmp"
	"context"
	"net/url"
	"path/filepath"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
)

func (o options) isTiered(c configuration) bool { return slices.Contains(o.tiered, c.String()) }

// enableTiering configures the brokers, which must not have started, to share a directory store.
// Objects keep their default size.
func (c *cluster) enableTiering(dir string) error {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return err
	}
	for _, b := range c.brokers {
		b.Set("remote.log.storage.system.enable=true", "remote.log.storage.url="+(&url.URL{Scheme: "file", Path: dir}).String(),
			"remote.log.manager.task.interval.ms=500", "remote.log.delete.delay.ms=1000")
	}
	// The age limit also rolls and evicts the segments of the slow topics of barnabas stress.
	c.topicConfigs = map[string]*string{
		"remote.storage.enable": new("true"), "segment.bytes": new("67108864"),
		"local.retention.bytes": new("1"), "local.retention.ms": new("5000"),
	}
	return nil
}

// countEvicted logs how many of a topic's offsets its leaders have only in the object store.
func (r *runner) countEvicted(ctx context.Context, topic string) error {
	if r.cluster.topicConfigs == nil {
		return nil
	}
	return poll(ctx, recoveryLimit, "listing the local start offsets", func() error {
		starts, err := kadm.NewClient(r.cluster.admin).ListLocalLogStartOffsets(ctx, topic)
		if err = cmp.Or(err, starts.Error()); err != nil {
			return err
		}
		var evicted int64
		starts.Each(func(o kadm.ListedOffset) { evicted += o.Offset })
		r.evicted += evicted
		r.log.Printf("%s: %d offsets are only in the object store", topic, evicted)
		return nil
	})
}
