//go:build linux

package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// measureColdReads has consumers read all partitions of a restarted broker whose files are not in
// the page cache.
func measureColdReads(r *run, partitions int) {
	for _, mode := range r.durabilities {
		r.createBrokers(1, "durability="+mode)
		t := r.newTopics("events", partitions, r.partitionBytes/r.batchBytes, r.batchBytes)
		evict := func() error { return evictFiles(r.brokers[0].dataDir) }
		r.step("produce", t.create, t.produceAll(4))
		stop := r.terminate
		if r.crashes {
			stop = r.kill
		}
		r.step("restart", stop, evict, r.start, r.awaitIdle, evict)
		read := r.step("read", func() error { return t.verifyWith(r.consumers) })
		if r.err == nil && float64(read.read) < t.bytes()/2 {
			r.err = fmt.Errorf("only %d of %.0f bytes came from a block device: name a directory on a disk", read.read, t.bytes())
		}
		r.report(mode+": MB served", t.bytes()/1e6)
		r.report(mode+": bytes read per byte served", float64(read.read)/t.bytes())
		r.reportTimes(mode, read)
		r.reportMemory(mode)
		r.removeBrokers()
	}
}

// evictFiles drops the files below dir from the page cache.
func evictFiles(dir string) error {
	return filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() {
			err = evictFile(path)
		}
		if errors.Is(err, fs.ErrNotExist) { // deleted by the running broker
			return nil
		}
		return err
	})
}

func evictFile(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	// Dirty pages cannot be dropped.
	return errors.Join(f.Sync(), unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED))
}
