package iosched

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"barnabas/core/env"
	"barnabas/core/internal/ioclass"
	"barnabas/core/task"
	_ "barnabas/fuzz/seeded"
	"barnabas/sim/simdisk"
	"barnabas/sim/simworld"
)

// runSplitting starts a process, and runs a background task whose transfers are split into pieces of 16 KiB.
func runSplitting(t *rapid.T, m *simworld.Machine, body func(*task.Task, *Scheduler, *file)) {
	e, hasEnded := m.Start(), false
	e.Work = env.InlineWorkers{Loop: e.Loop}
	s := New(e)
	s.windowSize = 16 << 10
	ioclass.Go(e.Loop, ioclass.Repair, "test", func(tk *task.Task) {
		f, _ := s.Open("f", env.OpenCreate).Wait(tk)
		_, _ = s.SyncDir("").Take(tk)
		body(tk, s, f.(*file))
		hasEnded = true
	})
	m.Node.Poke()
	m.Kernel.Run(m.Kernel.Now().Add(time.Minute))
	if !hasEnded || s.occupied() != 0 {
		t.Fatalf("the task has ended: %v; bytes in the window: %d", hasEnded, s.occupied())
	}
	m.Crash(true)
}

// badBlockFile fails the transfers that include one position.
type badBlockFile struct {
	env.File
	loop *task.Loop
	bad  int64
}

func (f badBlockFile) ReadAt(p []byte, at int64) *task.Pending[int] {
	if at <= f.bad && f.bad < at+int64(len(p)) {
		return task.Completed(f.loop, 0, env.ErrIO)
	}
	return f.File.ReadAt(p, at)
}

func (f badBlockFile) ReadCached(p []byte, at int64) *task.Pending[int] { return f.ReadAt(p, at) }

func (f badBlockFile) WriteAt(p []byte, at int64) *task.Pending[task.Done] {
	if at <= f.bad && f.bad < at+int64(len(p)) {
		return task.Completed(f.loop, task.Done{}, env.ErrNoSpace)
	}
	return f.File.WriteAt(p, at)
}

func drawMachine(t *rapid.T) *simworld.Machine {
	strictness := simdisk.Strictness(rapid.IntRange(0, 2).Draw(t, "strictness"))
	return simworld.New(env.NewRandom(rapid.Uint64().Draw(t, "seed"), 1)).Add(simdisk.Plain(strictness))
}

func TestSplitOperationsHaveTheResultsOfWholeOnes(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		m, blocks := drawMachine(t), rapid.IntRange(2, 40).Draw(t, "blocks")
		want, boundary := make([]byte, blocks*env.BlockBytes), rapid.IntRange(0, blocks-1).Draw(t, "boundary")*env.BlockBytes
		from, size := rapid.IntRange(0, len(want)).Draw(t, "from"), rapid.IntRange(1, 2*len(want)).Draw(t, "size")
		_, _ = rand.NewChaCha8([32]byte{}).Read(want)
		runSplitting(t, m, func(tk *task.Task, s *Scheduler, f *file) {
			p := s.Buffer(len(want))
			copy(p, want)
			if boundary == 0 {
				_, _ = f.WriteSync(p, 0).Take(tk)
				return
			}
			_, _ = f.WriteParts([][]byte{p[:boundary], p[boundary:]}, 0).Take(tk)
			_, _ = f.Sync().Take(tk)
		})
		want = want[from:min(from+size, len(want))]
		runSplitting(t, m, func(tk *task.Task, _ *Scheduler, f *file) {
			p := make([]byte, size)
			read := f.ReadAt(p, int64(from))
			viewed := f.View(int64(from), size, func(p []byte) (any, error) { return slices.Clone(p), nil })
			f.Close() // queued operations still complete
			if n, err := read.Take(tk); err != nil || !bytes.Equal(p[:n], want) {
				t.Errorf("read after a power loss: got %d bytes and %v, want the %d written", n, err, len(want))
			}
			if v, err := viewed.Wait(tk); err != nil || !bytes.Equal(v.Found().([]byte), want) || !bytes.Equal(v.Bytes(), want) {
				t.Errorf("the view differs from the file; error: %v", err)
			}
		})
	})
}

func TestAFailedPieceFailsItsOperation(t *testing.T) {
	const size = 100 << 10
	rapid.Check(t, func(t *rapid.T) {
		bad := rapid.Int64Range(0, size-1).Draw(t, "bad position")
		runSplitting(t, drawMachine(t), func(tk *task.Task, s *Scheduler, f *file) {
			f.File = badBlockFile{f.File, tk.Loop(), bad}
			_, err := f.WriteSync(s.Buffer(size), 0).Take(tk)
			if written, _ := f.Size().Wait(tk); !errors.Is(err, env.ErrNoSpace) || written > bad {
				t.Errorf("write: got %v and %d bytes, want ErrNoSpace and nothing after the failure", err, written)
			}
			_, _ = f.Truncate(size).Wait(tk)
			_, readErr := f.ReadAt(s.Buffer(size), 0).Take(tk)
			_, viewErr := f.View(0, size, nil).Wait(tk)
			if !errors.Is(readErr, env.ErrIO) || !errors.Is(viewErr, env.ErrIO) {
				t.Errorf("read and view: got %v and %v, want ErrIO", readErr, viewErr)
			}
		})
	})
}
