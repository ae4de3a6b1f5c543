package check

import (
	"encoding/binary"
	"path"
	"slices"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/checks/violation"
)

// Sizes checks the files of each replica against segment.bytes and segment.index.bytes. A file does
// not say under which config it was written, so topics whose limits have changed are exempt.
type Sizes struct {
	env     *Env
	next    task.Instant
	changed map[string]bool // the exempt topics; "" stands for all
}

// sizeCheckInterval is short enough to see most segments before retention deletes them.
const sizeCheckInterval = 10 * time.Second

// maxReachableBytes exceeds every file of a run, so that larger limits need no check.
const maxReachableBytes = 4 << 20

var sizeConfigs = []string{
	"segment.bytes", "internal.segment.bytes", "segment.index.bytes",
	"log.segment.bytes", "internal.log.segment.bytes", "log.index.size.max.bytes",
}

// OnCommitted receives each metadata batch that a broker applies.
func (c *Sizes) OnCommitted(batch []byte) {
	var created []string
	for _, r := range metadataRecords(batch) {
		switch m := r.Message.(type) {
		case *protocol.TopicRecord:
			created = append(created, m.Name)
		case *protocol.ConfigRecord:
			topic := ""
			if m.ResourceType == metadata.ResourceTopic {
				topic = m.ResourceName
			}
			if !slices.Contains(created, topic) && slices.Contains(sizeConfigs, m.Name) {
				c.changed[topic] = true
			}
		}
	}
}

// checkIfDue spares scenarios, which may bring files of their own.
func (c *Sizes) checkIfDue() {
	if now := c.env.Now(); now >= c.next && !c.env.IsScenario && now < task.Instant(c.env.Plan.Virtual) {
		c.next = now.Add(sizeCheckInterval)
		c.Check()
	}
}

// Check checks the brokers that are up. Damage can give a file any size.
func (c *Sizes) Check() {
	for _, b := range c.env.Brokers {
		if !b.Up || !c.env.enforces("SizeBoundExceeded", !b.MayHaveLostBytes() && !b.RecoverablyCorrupted && !c.changed[""]) {
			continue
		}
		replicas := make(map[string]*replica.Partition)
		for p := range b.Replicas {
			replicas[p.Log.Name] = p
		}
		for _, file := range b.Disk.PeekFiles() {
			if p := replicas[path.Base(path.Dir(file))]; p != nil && !c.changed[p.Topic] {
				c.checkFile(b, p, file)
			}
		}
	}
}

func (c *Sizes) checkFile(b *view.Broker, p *replica.Partition, file string) {
	configs, kind := b.TopicConfig(b.Process.Image(), p.Topic), view.KindOfFile(file)
	var config string
	switch {
	case kind == "segment" && configs.Has("internal.segment.bytes"):
		config = "internal.segment.bytes"
	case kind == "segment":
		config = "segment.bytes"
	case kind == "index" && fileOfSegment.MatchString(path.Base(file)):
		config = "segment.index.bytes"
	}
	if config == "" || configs.Int(config) > maxReachableBytes {
		return
	}
	content, _ := b.Disk.Peek(file, func(size int) []byte { return make([]byte, size) })
	size, limit := len(content), configs.Int(config)
	if kind == "segment" && size > limit {
		size = endOfSeveralBatches(content)
	}
	if size > limit {
		c.env.reportInternalf("SizeBoundExceeded", "broker %d has a file of %d bytes in %s, but %s is %d: %s",
			violation.Node(b.ID), size, violation.Partition(p.Log.Name), config, limit, path.Base(file))
	}
}

// endOfSeveralBatches returns the end of a segment's last batch, which excludes any padding. It returns
// 0 for a single batch, which may exceed the segment size. It leaves out what a delete horizon can add:
// that replaces the base timestamp, so each record's delta can grow, and compaction never splits a segment.
func endOfSeveralBatches(content []byte) (end int) {
	growth := 0
	for batch := range ledger.IntactBatches(content) {
		if h, err := record.ParseHeader(content[batch.Position:]); err == nil && h.Attributes.HasDeleteHorizon() {
			growth += int(h.Count) * binary.MaxVarintLen64
		}
		if batch.Position > 0 {
			end = batch.Position + batch.Size - growth
		}
	}
	return end
}
