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

// TestTheRingWrites looks which way writes take: the ring, once the file is open for direct access, and not while the page
// cache holds something.
func TestTheRingWrites(t *testing.T) {
	requireRing(t)
	w := openTestDisk(t, t.TempDir(), Options{Ring: true})
	d := w.Disk.(*Disk)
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
			d.commits.limit = 0 // what goes to the pool stays there
			written := f.WriteSync(p, 0)
			d.commits.mutex.Lock()
			ring := len(d.commits.queue) == d.commits.head
			d.commits.mutex.Unlock()
			d.commits.limit = 1
			if !ring {
				must(t, s, f.WriteSync(p, env.BlockBytes)) // has the pool begin
			}
			must(t, s, written)
			if ring != c.ring {
				t.Errorf("%s: through the ring is %v", c.name, ring)
			}
		}
	})
}

// TestTheLockOutlivesItsOwner kills a process with many writes under way in its ring. When the next process has the lock, nothing
// may change any more.
func TestTheLockOutlivesItsOwner(t *testing.T) {
	if dir := os.Getenv(crashDir); dir != "" {
		writeUntilKilled(t, dir)
	}
	requireRing(t)
	dir := t.TempDir()
	w := openTestDisk(t, dir, Options{})
	w.Run(func(s *task.Task) {
		f := must(t, s, w.Disk.Open(dir+"/f", env.OpenNew))
		must(t, s, f.WriteSync(w.Disk.Buffer(ringSlots*partBytes), 0)) // writes into a growing file would end with their process
		runKilledProcess(t, "^TestTheLockOutlivesItsOwner$", crashDir+"="+dir)
		begun := time.Now()
		descriptor, err := openDescriptor(dir+"/"+lockName, unix.O_RDWR|unix.O_CLOEXEC)
		if err == nil {
			err = acquireLock(descriptor, nil) // Lock also writes to the file, which takes as long as what is under way
		}
		if err != nil {
			t.Fatal(err)
		}
		defer unlock(descriptor)
		t.Logf("the lock was free after %v", time.Since(begun))
		// Of the last part, since to read all of them takes as long as to write them.
		found, again := w.Disk.Buffer(env.BlockBytes), w.Disk.Buffer(env.BlockBytes)
		must(t, s, f.ReadAt(found, ringSlots*partBytes-env.BlockBytes))
		for begun := time.Now(); time.Since(begun) < 200*time.Millisecond; { // writes were seen to land that late
			if must(t, s, f.ReadAt(again, ringSlots*partBytes-env.BlockBytes)); !bytes.Equal(found, again) {
				t.Fatalf("%v after the lock was free, the file changed", time.Since(begun))
			}
		}
		f.Close()
	})
}

// partBytes is what each write of the process that is killed has.
const partBytes = 1 << 20

// writeUntilKilled is the process that is killed.
func writeUntilKilled(t *testing.T, dir string) {
	w := openTestDisk(t, dir, Options{Ring: true})
	w.Run(func(s *task.Task) {
		must(t, s, w.Disk.Lock(dir))
		f := must(t, s, w.Disk.Open(dir+"/f", env.OpenExisting))
		p := w.Disk.Buffer(partBytes)
		must(t, s, f.WriteSync(p[:env.BlockBytes], 0)) // from here on through the ring
		for i := range p {
			p[i] = 'x'
		}
		for i := range int64(ringSlots) {
			f.WriteSync(p, i*partBytes)
		}
		for begun := time.Now(); time.Since(begun) < 5*time.Millisecond; {
			_ = begun // the ring works meanwhile
		}
		killSelf()
	})
}
