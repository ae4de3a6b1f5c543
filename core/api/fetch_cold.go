package api

import (
	"time"

	"barnabas/core/internal/ioclass"
	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// coldLoads is the state of the loads that a fetch last waited for.
type coldLoads struct {
	pending    int
	failed     []failedLoad
	areOverdue bool // the fetch responds without the cold batches
}

// failedLoad is a cold read that failed.
type failedLoad struct {
	partition *replica.Partition
	err       error
}

// coldRead locates a batch that is not in memory and must be loaded from disk.
type coldRead struct {
	partition *replica.Partition
	offset    record.Offset
	bytesMax  int // the size limit of the read
}

// coldReadLimit returns how many partitions the fetch may load at once. It grows with the request,
// because each fetch visits all of its partitions, however few it loads.
func (f *fetchOp) coldReadLimit() int {
	partitions := 0
	for i := range f.message.Topics {
		partitions += len(f.message.Topics[i].Partitions)
	}
	return f.handlers.maxColdReads * (1 + partitions/f.handlers.slicer.budget)
}

// addColdRead notes a batch to load, or returns the error of its partition's last load.
func (f *fetchOp) addColdRead(read coldRead) error {
	for _, load := range f.loads.failed {
		if mutant.On(mutant.UnreadIsEmpty) && load.partition == read.partition {
			return nil
		}
		if load.partition == read.partition {
			return load.err
		}
	}
	if len(f.found.cold) < f.found.maxColdReads {
		f.found.cold = append(f.found.cold, read)
	}
	return nil
}

// minLoadWait is how long a follower's fetch waits for cold batches, even beyond its deadline.
const minLoadWait = 250 * time.Millisecond

// loadCold loads the cold batches concurrently, and then retries the fetch. A follower gets a response
// without them if they take long, because its other partitions stay in the ISR only while it fetches.
func (f *fetchOp) loadCold() {
	f.state = fetchLoading
	loads := f.startLoads(storage.LoadAwaited)
	f.loads.pending, f.loads.failed = len(loads), f.loads.failed[:0]
	var overdue *task.Timer
	if loop := f.handlers.env.Loop; f.isFollower() {
		overdue = loop.At(max(f.deadline, loop.Now().Add(minLoadWait)), func() {
			f.loads.areOverdue = true
			f.resumeFrom(fetchLoading)
		})
	}
	for _, c := range loads {
		c.done.Then(func(_ task.Done, err error) {
			if err != nil {
				f.loads.failed = append(f.loads.failed, failedLoad{c.partition, err})
			}
			f.loads.pending--
			if f.loads.pending == 0 {
				overdue.Stop()
				f.resumeFrom(fetchLoading)
			}
		})
	}
}

// coldLoad is a cold read in progress.
type coldLoad struct {
	partition *replica.Partition
	done      *task.Pending[task.Done]
}

// startLoads loads the cold batches for which the read cache has room. If the fetch found nothing
// in that cache, the first is loaded regardless, so that other readers cannot starve it.
func (f *fetchOp) startLoads(priority storage.LoadPriority) (loads []coldLoad) {
	class := ioclass.Consumer
	if f.isFollower() {
		class = ioclass.Follower
	}
	defer ioclass.Enter(f.handlers.env.Loop, class).Leave()
	for i, c := range f.found.cold {
		priority := priority
		if i == 0 && !f.found.fromFile {
			priority = storage.LoadRequired
		}
		done := c.partition.Log.LoadToSend(c.offset, c.bytesMax, priority)
		if done == nil {
			break // later partitions must not overtake this one
		}
		if f.isFollower() {
			c.partition.FollowerAwaitsRead(f.replicaID, done)
		}
		loads = append(loads, coldLoad{c.partition, done})
	}
	return loads
}
