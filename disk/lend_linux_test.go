package disk

import (
	"bytes"
	"io"
	"os"
	"testing"

	"golang.org/x/sys/unix"

	"barnabas/core/env"
	"barnabas/core/task"
)

const lentFileBytes = 2 * hugePageBytes

// withLendableView provides a segment file in the page cache, and a view of some of its first blocks.
func withLendableView(t *testing.T, fn func(s *task.Task, d *Disk, f *file, v env.View)) {
	w := openTestDisk(t, t.TempDir(), Options{})
	d, isSupported := w.Disk.(*Disk), false
	w.Run(func(s *task.Task) {
		f := must(t, s, d.Open(w.Dir+"/0.log", env.OpenNew)).(*file)
		defer f.Close()
		isSupported = f.lending.isSupported != nil && f.lending.isSupported()
		if !isSupported {
			return
		}
		content := make([]byte, lentFileBytes)
		for i := range content {
			content[i] = byte(1 + i%251)
		}
		must(t, s, f.WriteCached(content, 0))
		v := must(t, s, f.View(5000, 30_000, func([]byte) (any, error) { return nil, nil }))
		defer v.Release()
		fn(s, d, f, v)
	})
	if !isSupported {
		t.Skip("pages are lent only on ext4 and XFS, from Linux 6.9 on")
	}
}

// lendToSocket sends p with sendfile, and returns the peer, which has not read anything yet.
func lendToSocket(t *testing.T, d *Disk, p []byte) *os.File {
	ends, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Close(ends[0])
	isLent := d.Lend(p, func(descriptor int, offset int64, size int) {
		_, err = unix.Sendfile(ends[0], descriptor, &offset, size)
	})
	if !isLent || err != nil {
		t.Errorf("lent: %v, error %v", isLent, err)
	}
	return os.NewFile(uintptr(ends[1]), "peer")
}

func TestBytesInASocketSurviveChangesOfTheirFile(t *testing.T) {
	type done = *task.Pending[task.Done]
	const at = 3 * env.BlockBytes
	for name, change := range map[string]func(f env.File, zeros []byte) done{
		"cached write":         func(f env.File, zeros []byte) done { return f.WriteCached(zeros, at) },
		"unaligned write":      func(f env.File, zeros []byte) done { return f.WriteAt(zeros[:5000], at+7) },
		"synced write":         func(f env.File, zeros []byte) done { return f.WriteSync(zeros, at) },
		"aligned truncation":   func(f env.File, _ []byte) done { return f.Truncate(at) },
		"unaligned truncation": func(f env.File, _ []byte) done { return f.Truncate(at + 7) },
		"complete truncation":  func(f env.File, _ []byte) done { return f.Truncate(0) },
	} {
		for _, reopens := range []bool{false, true} {
			withLendableView(t, func(s *task.Task, d *Disk, f *file, v env.View) {
				p := v.Bytes()[100:]
				want, peer := bytes.Clone(p), lendToSocket(t, d, p)
				defer peer.Close()
				if reopens { // as the next process would
					f = must(t, s, d.Open(f.path, env.OpenExisting)).(*file)
					defer f.Close()
				}
				zeros := d.Buffer(2 * env.BlockBytes)
				clear(zeros)
				must(t, s, change(f, zeros))
				if got, err := io.ReadAll(peer); !bytes.Equal(got, want) {
					t.Errorf("%s, reopened %v: the peer got other bytes (error %v)", name, reopens, err)
				}
				if d.Lend(p, func(int, int64, int) {}) || !bytes.Equal(p, want) {
					t.Errorf("%s, reopened %v: the view still refers to the file", name, reopens)
				}
				if stored, _ := os.ReadFile(f.path); len(stored) > at+7 && stored[at+7] != 0 {
					t.Errorf("%s, reopened %v: the file is unchanged", name, reopens)
				}
			})
		}
	}
}

func TestAppendsNeitherEndLoansNorTouchLentPages(t *testing.T) {
	withLendableView(t, func(s *task.Task, d *Disk, f *file, v env.View) {
		last := must(t, s, f.View(lentFileBytes-3*env.BlockBytes, 3*env.BlockBytes, func([]byte) (any, error) { return nil, nil }))
		defer last.Release()
		lent := 0
		measure := func(_ int, _ int64, size int) { lent = size }
		if d.Lend(last.Bytes(), measure); lent != 2*env.BlockBytes {
			t.Errorf("lent of the last three blocks: got %d bytes, want two blocks", lent)
		}
		must(t, s, f.WriteCached(d.Buffer(2*env.BlockBytes), lentFileBytes-env.BlockBytes))
		if !f.gate.isDirty() || !d.Lend(v.Bytes(), measure) {
			t.Error("the append bypassed the page cache, or ended a loan far before it")
		}
		f.Close()
		if d.Lend(v.Bytes(), measure) || d.Lend(make([]byte, 10), measure) {
			t.Error("a closed file or ordinary memory was lent")
		}
	})
}
