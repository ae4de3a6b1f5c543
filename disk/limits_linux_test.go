package disk

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"

	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/task"
)

// limitCase is the environment variable with which the test re-executes itself under a resource
// limit.
const limitCase = "DISK_TEST_LIMIT"

// limits are the restrictions to test. Each runs in its own process and directory.
var limits = []struct {
	name  string
	mount bool // needs to mount, which requires a user namespace
	story func(t *testing.T, folder string)
}{
	{"short writes", false, shortWrites},
	{"no descriptors", false, noDescriptors},
	{"no io_uring", false, noRing},
	{"no io_uring_enter", false, noRingEnter},
	{"full", true, diskFull},
	{"read-only", true, readOnly},
}

func TestLimits(t *testing.T) {
	chosen := os.Getenv(limitCase)
	for _, l := range limits {
		t.Run(l.name, func(t *testing.T) {
			dir := t.TempDir()
			if chosen == l.name {
				l.story(t, dir)
				return
			}
			if chosen != "" {
				t.SkipNow()
			}
			child := exec.Command(os.Args[0], "-test.run=^TestLimits$/^"+l.name+"$", "-test.v")
			child.Env = append(os.Environ(), limitCase+"="+l.name)
			if l.mount {
				asRoot := []syscall.SysProcIDMap{{ContainerID: 0, HostID: os.Getuid(), Size: 1}}
				child.SysProcAttr = &syscall.SysProcAttr{
					Cloneflags: unix.CLONE_NEWUSER | unix.CLONE_NEWNS, UidMappings: asRoot,
					GidMappings: []syscall.SysProcIDMap{{ContainerID: 0, HostID: os.Getgid(), Size: 1}},
				}
			}
			output, err := child.CombinedOutput()
			if errors.Is(err, unix.EPERM) && l.mount {
				t.Skip("user namespaces are unavailable")
			}
			if err != nil || !bytes.Contains(output, []byte("--- PASS: TestLimits/")) {
				t.Errorf("%v\n%s", err, output)
			}
		})
	}
}

func withDisk(t *testing.T, dir string, fn func(s *task.Task, d *Disk)) {
	t.Helper()
	w := openTestDisk(t, dir, Options{})
	w.Run(func(s *task.Task) { fn(s, w.Disk.(*Disk)) })
}

func newFile(t *testing.T, s *task.Task, d *Disk, path string) env.File {
	t.Helper()
	return must(t, s, d.Open(path, env.OpenNew))
}

// shortWrites provokes short writes with a file size limit: the write that crosses the limit stops
// there.
func shortWrites(t *testing.T, dir string) {
	const limit = 3*env.BlockBytes + 512
	old := unix.Rlimit{}
	if err := errors.Join(unix.Getrlimit(unix.RLIMIT_FSIZE, &old), unix.Setrlimit(unix.RLIMIT_FSIZE, &unix.Rlimit{Cur: limit, Max: old.Max})); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = unix.Setrlimit(unix.RLIMIT_FSIZE, &old) }()
	withDisk(t, dir, func(s *task.Task, d *Disk) {
		p := d.Buffer(8 * env.BlockBytes)
		for i := range p {
			p[i] = byte(i/env.BlockBytes + 1)
		}
		for name, write := range map[string]func(f env.File) *task.Pending[task.Done]{
			"cached": func(f env.File) *task.Pending[task.Done] { return f.WriteAt(p[1:], 1) },
			"direct": func(f env.File) *task.Pending[task.Done] { return f.WriteAt(p, 0) },
			"synced": func(f env.File) *task.Pending[task.Done] { return f.WriteSync(p, 0) },
		} {
			f := newFile(t, s, d, dir+"/"+name)
			if _, err := write(f).Wait(s); err == nil {
				t.Errorf("%s: a write beyond the limit succeeded", name)
			}
			size := must(t, s, f.Size())
			got := make([]byte, limit+1)
			n := must(t, s, f.ReadAt(got, 0))
			if size < 3*env.BlockBytes || size > limit || int64(n) != size || !bytes.Equal(got[1:n], p[1:n]) {
				t.Errorf("%s: %d bytes of size %d are there, want those up to the limit", name, n, size)
			}
			f.Close()
		}
		// A direct write resumes at a block boundary, and fails when it makes no progress.
		f := newFile(t, s, d, dir+"/blocks").(*file)
		if err := f.withAnyDescriptor(func(descriptor int) error { return writeBlocks(descriptor, [][]byte{p}, 0, false) }); err != unix.EIO {
			t.Errorf("whole blocks: %v", err)
		}
	})
}

// noDescriptors exhausts the process's file descriptors.
func noDescriptors(t *testing.T, dir string) {
	withDisk(t, dir, func(s *task.Task, d *Disk) {
		p := d.Buffer(env.BlockBytes)
		fresh, used := newFile(t, s, d, dir+"/fresh"), newFile(t, s, d, dir+"/used")
		must(t, s, used.WriteSync(p, 0))
		var held []*os.File
		for {
			f, err := os.Open("/dev/null")
			if err != nil {
				break
			}
			held = append(held, f)
			if len(held) == 1 {
				_ = unix.Setrlimit(unix.RLIMIT_NOFILE, &unix.Rlimit{Cur: uint64(f.Fd()) + 8, Max: 1 << 16})
			}
		}
		for verb, err := range map[string]error{
			"open":        second(d.Open(dir+"/other", env.OpenCreate).Wait(s)),
			"list":        second(d.List(dir).Wait(s)),
			"sync folder": second(d.SyncDir(dir).Wait(s)),
			"lock":        second(d.Lock(dir).Wait(s)),
		} {
			if !errors.Is(err, env.ErrTooManyFiles) {
				t.Errorf("%s: %v", verb, err)
			}
		}
		// Open files keep working: one with a buffered descriptor writes through the page cache and
		// is still synced.
		must(t, s, fresh.WriteSync(p, 0))
		must(t, s, fresh.WriteAt(p, env.BlockBytes))
		must(t, s, fresh.Sync())
		must(t, s, fresh.ReadAt(p, 0))
		must(t, s, used.WriteSync(p, 0))
		must(t, s, used.ReadAt(p, 0))
		must(t, s, used.Truncate(5))
		if d.direct.isSupported {
			if _, err := used.WriteAt([]byte("text"), 0).Wait(s); !errors.Is(err, env.ErrTooManyFiles) {
				t.Errorf("switching I/O mode without a free descriptor: %v", err)
			}
		}
		for _, f := range held {
			f.Close()
		}
		must(t, s, used.WriteAt([]byte("text"), 0))
		if d.direct.isSupported {
			must(t, s, fresh.WriteAt(p, 0))
			if got := openModes(t, dir+"/fresh"); len(got) != 1 || got[0] != direct {
				t.Errorf("the want of descriptors is over, and the file still does without direct access: %v", got)
			}
		}
		if names := must(t, s, d.List(dir)); fmt.Sprint(names) != "[.lock fresh used]" && fmt.Sprint(names) != "[fresh used]" {
			t.Errorf("a file was created: %v", names)
		}
	})
}

// noRing blocks io_uring as container runtimes do.
func noRing(t *testing.T, dir string) {
	denyRingCall(t, dir, unix.SYS_IO_URING_SETUP, "io_uring_setup")
}

// noRingEnter lets a ring be created, but not used.
func noRingEnter(t *testing.T, dir string) {
	u, err := newUring(ringSlots, maxRingLockFiles)
	if err != nil {
		t.Skip(err)
	}
	u.close()
	denyRingCall(t, dir, unix.SYS_IO_URING_ENTER, "io_uring_enter")
}

func denyRingCall(t *testing.T, dir string, call uint32, name string) {
	filter := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS}, // the system call number
		{Code: unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, Jf: 1, K: call},
		{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_ERRNO | uint32(unix.EPERM)},
		{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_ALLOW},
	}
	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		t.Skip(err)
	}
	if _, _, number := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, unix.SECCOMP_FILTER_FLAG_TSYNC,
		uintptr(unsafe.Pointer(&program))); number != 0 {
		t.Skip(number)
	}
	var said []string
	w := openTestDisk(t, dir, Options{Ring: true, Log: event.Func(func(line string) { said = append(said, line) })})
	if w.Disk.Describe().Backend != "posix" || len(said) != 1 || !strings.Contains(said[0], name+": operation not permitted") {
		t.Errorf("%+v; said %q", w.Disk.Describe(), said)
	}
	w.Run(func(s *task.Task) {
		f := newFile(t, s, w.Disk.(*Disk), dir+"/f")
		defer f.Close()
		for range 2 {
			must(t, s, f.WriteSync(w.Disk.Buffer(env.BlockBytes), 0))
		}
	})
}

func second[T any](_ T, err error) error { return err }

// diskFull runs out of space in the middle of a write, and then frees some.
func diskFull(t *testing.T, dir string) {
	const blocks = 64
	mount(t, dir, 0, "size="+strconv.Itoa(blocks*env.BlockBytes))
	withDisk(t, dir, func(s *task.Task, d *Disk) {
		t.Log(d.Describe())
		ballast := newFile(t, s, d, dir+"/ballast")
		must(t, s, ballast.WriteAt(make([]byte, 40*env.BlockBytes), 0))
		p := d.Buffer(48 * env.BlockBytes)
		for i := range p {
			p[i] = 'x'
		}
		f := newFile(t, s, d, dir+"/f")
		for name, write := range map[string]func() *task.Pending[task.Done]{
			"blocks": func() *task.Pending[task.Done] { return f.WriteAt(p, 0) },
			"bytes":  func() *task.Pending[task.Done] { return f.WriteAt(p[1:], 1) },
			"synced": func() *task.Pending[task.Done] { return f.WriteSync(p, 0) },
		} {
			if _, err := write().Wait(s); !errors.Is(err, env.ErrNoSpace) {
				t.Errorf("%s: %v", name, err)
			}
			if size := must(t, s, f.Size()); size == 0 || size >= int64(len(p)) {
				t.Errorf("%s: %d bytes are there, want some", name, size)
			}
		}
		must(t, s, ballast.WriteAt([]byte("overwritten in place"), 0))
		must(t, s, ballast.Truncate(0))
		must(t, s, f.WriteSync(p, 0))
		got := make([]byte, len(p))
		if n := must(t, s, f.ReadAt(got, 0)); n != len(p) || !bytes.Equal(got, p) {
			t.Errorf("%d bytes, which differ from those written after space was freed", n)
		}
	})
}

// readOnly revokes write access.
func readOnly(t *testing.T, dir string) {
	mount(t, dir, 0, "")
	withDisk(t, dir, func(s *task.Task, d *Disk) {
		f := newFile(t, s, d, dir+"/f")
		f.Close()
		mount(t, dir, unix.MS_REMOUNT|unix.MS_RDONLY, "")
		for verb, err := range map[string]error{
			"open":   second(d.Open(dir+"/f", env.OpenExisting).Wait(s)),
			"create": second(d.Open(dir+"/g", env.OpenCreate).Wait(s)),
			"rename": second(d.Rename(dir+"/f", dir+"/g").Wait(s)),
			"remove": second(d.Remove(dir + "/f").Wait(s)),
			"folder": second(d.MkdirAll(dir + "/d").Wait(s)),
			"lock":   second(d.Lock(dir).Wait(s)),
		} {
			if !errors.Is(err, env.ErrReadOnly) {
				t.Errorf("%s: %v", verb, err)
			}
		}
	})
}

func mount(t *testing.T, dir string, flags uintptr, options string) {
	t.Helper()
	if err := unix.Mount("tmpfs", dir, "tmpfs", flags, options); err != nil {
		t.Fatal(err)
	}
	if flags == 0 {
		t.Cleanup(func() { _ = unix.Unmount(dir, unix.MNT_DETACH) })
	}
}
