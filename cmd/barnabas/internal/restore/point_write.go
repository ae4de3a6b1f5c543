package restore

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"barnabas/cmd/barnabas/internal/backup/archive"
	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// busyBackoff is the delay before an append that the directory has rejected as busy is repeated.
const busyBackoff = time.Millisecond

// Write formats an empty data directory as one node of the new cluster, and closes it.
func (p *pointPlan) Write(t *task.Task, e env.Env, o storage.Options, settings *config.Settings) error {
	o.ClusterID, o.Durability, o.ScrubBytes = p.identity.String(), storage.Fsync, 0
	e.Random = p.identity.randomOf(o.NodeID)
	d, err := storage.Open(t, e, o)
	if err != nil {
		return err
	}
	err = p.writeChunks(t, e, d, p.createLogs(t, d, settings))
	if err == nil {
		err = p.beginHistory(t, e, d)
	}
	return cmp.Or(err, d.Close(t))
}

// download is a chunk on its way into a log.
type download struct {
	log   *storage.Log
	id    archive.LogID
	chunk archive.Chunk

	done    chan struct{} // nil until it has begun
	batches []byte
	err     error
}

// createLogs creates the node's replicas, and returns their chunks in order.
func (p *pointPlan) createLogs(t *task.Task, d *storage.Directory, settings *config.Settings) (downloads []download) {
	total := int64(0)
	for name, topic := range p.image.Topics.All {
		configs := settings.OfTopic(func(key string) (string, bool) { return p.image.Setting(name, key) })
		for index, partition := range topic.Partitions.All {
			if !isReplica(partition, d.Identity.NodeID) {
				continue
			}
			log, copied := d.Create(topic.ID, index, fmt.Sprintf("%s-%d", name, index)), p.point.Log(partition)
			log.LimitSegments(configs.Int("segment.bytes"), configs.Duration("segment.ms"))
			log.Reset(record.Offset(copied.Start))
			for _, c := range copied.Chunks {
				downloads, total = append(downloads, download{log: log, id: copied.LogID, chunk: c}), total+c.Bytes
			}
			t.Yield()
		}
	}
	p.progress.Expect(total)
	return downloads
}

func (p *pointPlan) writeChunks(t *task.Task, e env.Env, d *storage.Directory, downloads []download) error {
	for ; len(downloads) > 0; downloads = downloads[1:] {
		for i := range min(len(downloads), archive.Parallelism) {
			downloads[i].begin(p.archive)
		}
		next := &downloads[0]
		_, _ = e.Work.Do(func(int) { <-next.done }).Wait(t) // off the loop, which keeps writing
		if err := next.appendBatches(t, d); err != nil {
			return fmt.Errorf("partition %s: %w", next.log.Name, err)
		}
		next.batches = nil
		p.progress.Add(next.chunk.Bytes, next.chunk.Bytes)
	}
	return nil
}

func (w *download) begin(a *archive.Archive) {
	if w.done == nil {
		w.done = make(chan struct{})
		go func() {
			defer close(w.done)
			w.batches, w.err = a.ReadChunk(w.id, w.chunk)
		}()
	}
}

// appendBatches appends the chunk as a follower would, which keeps offsets and leader epochs.
func (w *download) appendBatches(t *task.Task, d *storage.Directory) error {
	if w.err != nil {
		return w.err
	}
	for rest := w.batches; len(rest) > 0; {
		h, err := record.Check(rest)
		if err == nil {
			err = w.log.CheckCapacity(h.Length) // the backpressure of a producer, which bounds the memory
		}
		if err == nil && h.EndOffset() > w.log.Start() {
			_, err = w.log.AppendAsFollower(rest[:h.Length])
		}
		switch {
		case err == nil:
			rest = rest[h.Length:]
		case errors.Is(err, storage.ErrBusy) && d.Failure() == nil:
			t.Sleep(t.Loop().Now().Add(busyBackoff))
		default:
			return cmp.Or(d.Failure(), err)
		}
		w.log.AdvanceHighWatermark(w.log.End()) // the log keeps uncommitted batches in memory
	}
	if int64(w.log.End()) != w.chunk.End {
		return fmt.Errorf("end offset of a chunk: got %d, want %d", w.log.End(), w.chunk.End)
	}
	return nil
}
