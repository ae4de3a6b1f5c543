package disk

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/env/envtest"
	"barnabas/core/event"
	"barnabas/core/task"
)

// testLoop is a minimal host: an inbox and the event loop that it feeds.
type testLoop struct {
	loop    *task.Loop
	inbox   chan task.Input
	started time.Time
}

func newTestLoop() *testLoop {
	return &testLoop{loop: task.NewLoop(0, nil), inbox: make(chan task.Input, 1024), started: time.Now()}
}

func (p *testLoop) post(in task.Input) { p.inbox <- in }

// run runs a task to completion.
func (p *testLoop) run(fn func(t *task.Task)) {
	ended := false
	p.loop.Go("story", func(t *task.Task) {
		fn(t)
		ended = true
	})
	var completions []task.Input
	for {
		p.loop.Step(task.Instant(time.Since(p.started)), completions, nil)
		if ended {
			return
		}
		completions = append(completions[:0], <-p.inbox)
	}
}

func openTestDisk(t *testing.T, dir string, options Options) *envtest.DiskHarness {
	p := newTestLoop()
	options.Dir = dir
	make := func() env.Disk {
		d := New(p.loop, p.post, options)
		t.Cleanup(d.Stop)
		return d
	}
	return &envtest.DiskHarness{Disk: make(), Dir: dir, Run: p.run, Other: make}
}

// tempDir is t.TempDir, except that on Windows the directory may remain: tests leave files open, and
// os.RemoveAll fails under Wine 8.
func tempDir(t testing.TB) string {
	if runtime.GOOS != "windows" {
		return t.TempDir()
	}
	dir, err := os.MkdirTemp("", "disk-*")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	return dir
}

func must[T any](t *testing.T, s *task.Task, p *task.Pending[T]) T {
	t.Helper()
	value, err := p.Wait(s)
	if err != nil {
		t.Fatal(err)
	}
	return value
}

// requireRing skips the test if the system or the test directory does not support io_uring.
func requireRing(t testing.TB) {
	t.Helper()
	var said string
	d := New(nil, nil, Options{Dir: tempDir(t), Ring: true, Log: event.Func(func(line string) { said = line })})
	defer d.Stop()
	if d.Describe().Backend != "io_uring" {
		t.Skip("io_uring is required but unavailable: " + said)
	}
}

// skipIfImpossible skips the conformance stories that this platform cannot support.
func skipIfImpossible(t *testing.T) {
	switch story := filepath.Base(t.Name()); {
	case story == "case_sensitive" && (runtime.GOOS == "windows" || runtime.GOOS == "darwin"):
		t.Skip("the default file system is case-insensitive")
	case story == "rename_directory_in_use" && runtime.GOOS == "windows":
		t.Skip("Windows cannot rename a directory with an open file in it")
	}
}

func TestConformance(t *testing.T) {
	for name, options := range map[string]Options{
		"direct": {}, "buffered": {Buffered: true}, "no sync": {NoSync: true}, "one worker": {Workers: 1}, "ring": {Ring: true},
	} {
		t.Run(name, func(t *testing.T) {
			if options.Ring {
				requireRing(t)
			}
			envtest.Disk(t, func(t *testing.T) *envtest.DiskHarness {
				skipIfImpossible(t)
				return openTestDisk(t, tempDir(t), options)
			})
		})
	}
	t.Run("tmpfs", func(t *testing.T) {
		if fileSystem("/dev/shm") != "tmpfs" {
			t.Skip("no tmpfs here")
		}
		envtest.Disk(t, func(t *testing.T) *envtest.DiskHarness {
			dir, err := os.MkdirTemp("/dev/shm", "disk-*")
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { os.RemoveAll(dir) })
			return openTestDisk(t, dir, Options{})
		})
	})
}

func TestLockNamesItsHolder(t *testing.T) {
	w := openTestDisk(t, tempDir(t), Options{})
	w.Run(func(s *task.Task) {
		if _, err := w.Disk.Lock(w.Dir).Wait(s); err != nil {
			t.Fatal(err)
		}
		_, err := w.Other().Lock(w.Dir).Wait(s)
		if !errors.Is(err, env.ErrLocked) || !strings.Contains(err.Error(), "process ") {
			t.Errorf("got %v", err)
		}
	})
}

func TestInspectReportsLockAndSpace(t *testing.T) {
	w := openTestDisk(t, tempDir(t), Options{})
	if info, err := Inspect(w.Dir); err != nil || info.Locked != nil || info.FreeBytes <= 0 {
		t.Errorf("before Lock: got %+v, %v", info, err)
	}
	w.Run(func(s *task.Task) { must(t, s, w.Disk.Lock(w.Dir)) })
	want := fmt.Sprintf("process %d: %v", os.Getpid(), env.ErrLocked)
	if info, err := Inspect(w.Dir); err != nil || fmt.Sprint(info.Locked) != want {
		t.Errorf("after Lock: got %+v, %v; want %q", info, err, want)
	}
}

// Windows gives these names a special meaning, or rejects them, in ordinary paths.
func TestNamesAreTakenLiterally(t *testing.T) {
	w := openTestDisk(t, tempDir(t), Options{})
	names := []string{"aux.events-0", "com1.a-0", "dot", "dot.", strings.Repeat("long", 63), "nul"}
	w.Run(func(s *task.Task) {
		for _, name := range names {
			dir := w.Dir + "/" + name
			must(t, s, w.Disk.MkdirAll(dir))
			must(t, s, w.Disk.Open(dir+"/new", env.OpenNew)).Close()
			must(t, s, w.Disk.Rename(dir+"/new", dir+"/"+name))
			must(t, s, w.Disk.SyncDir(dir))
			if got := must(t, s, w.Disk.List(dir)); !slices.Equal(got, []string{name}) {
				t.Errorf("files in %s: got %q", name, got)
			}
		}
		if got := must(t, s, w.Disk.List(w.Dir)); !slices.Equal(got, names) {
			t.Errorf("directories: got %q, want %q", got, names)
		}
		for _, name := range names {
			must(t, s, w.Disk.Remove(w.Dir+"/"+name+"/"+name))
			must(t, s, w.Disk.Remove(w.Dir+"/"+name))
		}
	})
}

func TestErrorsAreTheOnesOfEnv(t *testing.T) {
	for number, want := range map[syscall.Errno]error{
		syscall.ENOSPC: env.ErrNoSpace, syscall.EDQUOT: env.ErrNoSpace, syscall.EIO: env.ErrIO, syscall.ENOENT: env.ErrNotExist,
		syscall.EROFS: env.ErrReadOnly, syscall.EMFILE: env.ErrTooManyFiles, syscall.ENFILE: env.ErrTooManyFiles,
		syscall.EACCES: env.ErrPermission, syscall.EPERM: env.ErrPermission,
		syscall.EEXIST: env.ErrExist, syscall.EISDIR: env.ErrExist, syscall.ENOTEMPTY: env.ErrExist,
	} {
		err := wrapError("write", "a/b", &os.PathError{Op: "pwrite", Path: "a/b", Err: number})
		if !errors.Is(err, want) || !errors.Is(err, number) {
			t.Errorf("%v is not %v", err, want)
		}
		if strings.Count(err.Error(), "a/b") != 1 {
			t.Errorf("%q repeats the path", err)
		}
	}
	if wrapError("write", "a", nil) != nil {
		t.Error("a nil error became non-nil")
	}
}

// TestNoSpace triggers a real ENOSPC.
func TestNoSpace(t *testing.T) {
	descriptor, err := openDescriptor("/dev/full", syscall.O_RDWR|syscall.O_CLOEXEC)
	if err != nil {
		t.Skip("no /dev/full here")
	}
	defer closeDescriptor(descriptor)
	if err := wrapError("write", "f", writeFull(descriptor, []byte("x"), 0)); !errors.Is(err, env.ErrNoSpace) {
		t.Errorf("got %v", err)
	}
}

func TestDescribe(t *testing.T) {
	d, _ := describe(filepath.Join(tempDir(t), "not", "there", "yet"), false)
	isGeneric := runtime.GOOS != "linux" && runtime.GOOS != "darwin" && runtime.GOOS != "windows" // system_other.go
	if d.FileSystem == "" || (d.FileSystem == "unknown") != isGeneric || d.Backend != "posix" {
		t.Errorf("%+v", d)
	}
	again, direct := describe(tempDir(t), true)
	if direct.isSupported || again.Write != bufferedWrite || (again.Boot == "") != isGeneric || again.Boot != d.Boot {
		t.Errorf("%+v after %+v", again, d)
	}
	if d, _ := describe("/dev/shm", false); d.FileSystem == "tmpfs" && d.Durable {
		t.Errorf("%+v", d)
	}
}

func TestMemoryUnderManyHands(t *testing.T) {
	var m bufferAllocator
	var hands sync.WaitGroup
	for hand := range 8 {
		hands.Go(func() {
			for i := range 300 {
				p := m.allocate(1 + i*977%(3<<20))
				p[0], p[len(p)-1] = byte(hand), byte(hand)
				if p[0] != byte(hand) {
					panic("shared")
				}
				m.release(p)
			}
		})
	}
	hands.Wait()
	p := m.allocate(5000)
	m.release(p)
	if !panics(func() { m.release(p) }) {
		t.Error("a second free is accepted")
	}
	if len(m.used) != 0 {
		t.Errorf("%d pieces leak", len(m.used))
	}
	m.unmap()
}

func panics(f func()) (yes bool) {
	defer func() { yes = recover() != nil }()
	f()
	return false
}

func TestPoolKeepsItsLimit(t *testing.T) {
	var p workerPool
	p.init(3, 2)
	var mutex sync.Mutex
	running, most, ran := 0, 0, 0
	for range 200 {
		p.submit(jobFunc(func() {
			mutex.Lock()
			running++
			ran++
			most = max(most, running)
			mutex.Unlock()
			time.Sleep(50 * time.Microsecond)
			mutex.Lock()
			running--
			mutex.Unlock()
		}))
	}
	p.wait()
	if most > 3 || ran != 200 {
		t.Errorf("%d ran, %d at once", ran, most)
	}
	p.submit(jobFunc(func() { ran++ })) // on an idle goroutine
	if p.stop(); ran != 201 || p.idle != 0 || p.running != 0 {
		t.Errorf("after stop: %d jobs ran, %d goroutines are idle and %d running; want 201, 0 and 0", ran, p.idle, p.running)
	}
}

// TestPoolsDoNotWaitForEachOther blocks each worker pool in turn and checks that the others keep
// working.
func TestPoolsDoNotWaitForEachOther(t *testing.T) {
	w := openTestDisk(t, tempDir(t), Options{Workers: 1})
	d := w.Disk.(*Disk)
	w.Run(func(s *task.Task) {
		f, err := d.Open(w.Dir+"/f", env.OpenNew).Wait(s)
		if err != nil {
			t.Fatal(err)
		}
		p := d.Buffer(env.BlockBytes)
		for name, busy := range map[string]*workerPool{"work": &d.work, "commits": &d.commits, "syncs": &d.syncs} {
			hold := make(chan struct{})
			busy.submit(jobFunc(func() { <-hold }))
			if busy != &d.work {
				f.ReadAt(p, 0).Wait(s)
			}
			if busy != &d.commits {
				f.WriteSync(p, 0).Wait(s)
			}
			if busy != &d.syncs {
				f.Sync().Wait(s)
				d.SyncDir(w.Dir).Wait(s)
			}
			t.Log(name)
			close(hold)
		}
		f.Close()
	})
}

type jobFunc func()

func (f jobFunc) run() { f() }

func BenchmarkWriteSync(b *testing.B) {
	for name, options := range map[string]Options{"posix": {}, "ring": {Ring: true}} {
		b.Run(name, func(b *testing.B) {
			p := newTestLoop()
			options.Dir = b.TempDir()
			d := New(p.loop, p.post, options)
			defer d.Stop()
			p.run(func(s *task.Task) {
				f, err := d.Open(options.Dir+"/f", env.OpenNew).Wait(s)
				if err != nil {
					b.Fatal(err)
				}
				buffer := d.Buffer(1 << 20)
				if _, err := f.WriteSync(buffer, 0).Wait(s); err != nil {
					b.Fatal(err)
				}
				for i := 0; b.Loop(); i++ {
					if _, err := f.WriteSync(buffer[:4096], int64(i%256)*4096).Wait(s); err != nil {
						b.Fatal(err)
					}
				}
			})
		})
	}
}

func TestLockDetectsCaseInsensitivity(t *testing.T) {
	for _, hasAlias := range []bool{false, true} {
		dir := tempDir(t)
		if err := os.WriteFile(dir+"/probe", nil, 0o600); err != nil {
			t.Fatal(err)
		}
		_, err := os.Stat(dir + "/PROBE")
		want := err == nil || hasAlias
		if err != nil && hasAlias { // imitates such a file system
			if err := os.Symlink(".lock", dir+"/.LOCK"); err != nil {
				t.Fatal(err)
			}
		}
		h := openTestDisk(t, dir, Options{})
		h.Run(func(s *task.Task) { must(t, s, h.Disk.Lock(dir+"/.lock")) })
		if got := h.Disk.Describe().IsCaseInsensitive; got != want {
			t.Errorf("IsCaseInsensitive: got %t, want %t", got, want)
		}
	}
}
