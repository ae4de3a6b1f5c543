package disk

import (
	"bytes"
	"os"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"barnabas/core/env"
	"barnabas/core/task"
)

// TestTheRingWrites checks that writes use the ring once the file is open for direct I/O, but not
// while it has dirty pages.
func TestTheRingWrites(t *testing.T) {
	requireRing(t)
	w := openTestDisk(t, t.TempDir(), Options{Ring: true})
	d := w.Disk.(*Disk)
	d.direct.device, d.direct.hasSyncFlag = deviceOf(w.Dir) // whatever the file system is
	w.Run(func(s *task.Task) {
		f := must(t, s, d.Open(w.Dir+"/f", env.OpenNew))
		defer f.Close()
		p := d.Buffer(2 * env.BlockBytes)
		for _, c := range []struct {
			name  string
			first func() *task.Pending[task.Done]
			ring  bool
		}{
			{"a file that was just opened", nil, false},
			{"the same again", nil, true},
			{"behind text in the page cache", func() *task.Pending[task.Done] { return f.WriteAt([]byte("text"), 5) }, false},
			{"after that", nil, true},
		} {
			if c.first != nil {
				must(t, s, c.first())
			}
			d.commits.limit = 0 // jobs sent to the pool stay queued
			written := f.WriteSync(p, 0)
			d.commits.mutex.Lock()
			ring := len(d.commits.queue) == d.commits.head
			d.commits.mutex.Unlock()
			d.commits.limit = 1
			if !ring {
				must(t, s, f.WriteSync(p, env.BlockBytes)) // starts the pool
			}
			must(t, s, written)
			if ring != c.ring {
				t.Errorf("%s: used the ring: %v", c.name, ring)
			}
		}
	})
}

// idlePoller leaves polling the ring to the test.
type idlePoller struct {
	poll   func()
	inputs []task.Input
}

func (p *idlePoller) Watch(_ int, poll func()) error { p.poll = poll; return nil }
func (p *idlePoller) Wake()                          {}
func (p *idlePoller) Queue(in task.Input)            { p.inputs = append(p.inputs, in) }

// Direct reads use at most half of the ring, and a pool completes one that ends early.
func TestTheRingReads(t *testing.T) {
	requireRing(t)
	poller := new(idlePoller)
	w := openTestDisk(t, t.TempDir(), Options{Ring: true, Poller: poller})
	d := w.Disk.(*Disk)
	all, blocks := numberedBlocks(d, maxRingReads+2)
	w.Run(func(s *task.Task) {
		f := must(t, s, d.Open(w.Dir+"/f", env.OpenNew))
		defer f.Close()
		must(t, s, f.WriteSync(all, 0))                                       // opens the file for direct I/O
		whole := d.Buffer(max(len(all), maxInlineRingBytes) + env.BlockBytes) // issued by a kernel thread
		reads, buffers := []*task.Pending[int]{f.ReadAt(whole, 0)}, [][]byte{whole}
		for i := range blocks {
			buffers = append(buffers, d.Buffer(env.BlockBytes))
			reads = append(reads, f.ReadAt(buffers[i+1], int64(i*env.BlockBytes)))
		}
		if got := len(d.ring.incoming); got != maxRingReads {
			t.Errorf("reads in the ring: got %d, want %d", got, maxRingReads)
		}
		for d.ring.reads.Load() > 0 {
			poller.poll()
		}
		for _, in := range poller.inputs {
			in.Happen()
		}
		for i, want := range append([][]byte{all}, blocks...) {
			if n := must(t, s, reads[i]); !bytes.Equal(buffers[i][:n], want) {
				t.Errorf("read %d returned %d bytes that differ from the file's %d", i, n, len(want))
			}
		}
	})
}

// TestTheLockOutlivesItsOwner kills a process with many ring writes in flight. Once the next
// process holds the lock, the file must not change.
func TestTheLockOutlivesItsOwner(t *testing.T) {
	if dir := os.Getenv(crashDir); dir != "" {
		writeUntilKilled(t, dir)
	}
	requireRing(t)
	dir := t.TempDir()
	w := openTestDisk(t, dir, Options{})
	w.Run(func(s *task.Task) {
		f := must(t, s, w.Disk.Open(dir+"/f", env.OpenNew))
		// writes that extend a file would end with their process
		must(t, s, f.WriteSync(w.Disk.Buffer(ringSlots*partBytes), 0))
		runKilledProcess(t, "^TestTheLockOutlivesItsOwner$", crashDir+"="+dir)
		begun := time.Now()
		descriptor, err := openDescriptor(dir+"/"+lockName, unix.O_RDWR|unix.O_CLOEXEC)
		if err == nil {
			// Lock would also write to the lock file, which takes as long as the writes in flight
			err = acquireLock(descriptor, exclusiveLock, nil)
		}
		if err != nil {
			t.Fatal(err)
		}
		defer unlock(descriptor)
		t.Logf("the lock was free after %v", time.Since(begun))
		// Check only the last part, because reading all of them takes as long as writing them.
		found, again := w.Disk.Buffer(env.BlockBytes), w.Disk.Buffer(env.BlockBytes)
		must(t, s, f.ReadAt(found, ringSlots*partBytes-env.BlockBytes))
		for begun := time.Now(); time.Since(begun) < 200*time.Millisecond; { // writes have been seen to land this late
			if must(t, s, f.ReadAt(again, ringSlots*partBytes-env.BlockBytes)); !bytes.Equal(found, again) {
				t.Fatalf("%v after the lock was free, the file changed", time.Since(begun))
			}
		}
		f.Close()
	})
}

// A command that inspects a directory just after kill -9 does not take the dead process for its user.
func TestInspectWaitsForAKilledOwner(t *testing.T) {
	requireRing(t)
	dir := t.TempDir()
	w := openTestDisk(t, dir, Options{})
	w.Run(func(s *task.Task) {
		f := must(t, s, w.Disk.Open(dir+"/f", env.OpenNew))
		defer f.Close()
		must(t, s, f.WriteSync(w.Disk.Buffer(ringSlots*partBytes), 0))
	})
	runKilledProcess(t, "^TestTheLockOutlivesItsOwner$", crashDir+"="+dir)
	if info, err := Inspect(dir); err != nil || info.Locked != nil {
		t.Errorf("got %v, %v; want an unlocked directory", info.Locked, err)
	}
}

// partBytes is the size of each write of the process to be killed.
const partBytes = 1 << 20

// writeUntilKilled is the body of the process to be killed.
func writeUntilKilled(t *testing.T, dir string) {
	w := openTestDisk(t, dir, Options{Ring: true})
	w.Run(func(s *task.Task) {
		must(t, s, w.Disk.Lock(dir))
		f := must(t, s, w.Disk.Open(dir+"/f", env.OpenExisting))
		p := w.Disk.Buffer(partBytes)
		must(t, s, f.WriteSync(p[:env.BlockBytes], 0)) // later writes use the ring
		for i := range p {
			p[i] = 'x'
		}
		for i := range int64(ringSlots) {
			f.WriteSync(p, i*partBytes)
		}
		for begun := time.Now(); time.Since(begun) < 5*time.Millisecond; {
			_ = begun // the ring keeps running meanwhile
		}
		killSelf()
	})
}
