package disk

import (
	"bytes"
	"errors"
	"os"
	"testing"

	"golang.org/x/sys/unix"

	"barnabas/core/env"
	"barnabas/core/task"
)

// withMappedView provides a file with a mapped range.
func withMappedView(t *testing.T, fn func(s *task.Task, d *Disk, f env.File, v env.View, want []byte)) {
	t.Helper()
	w := openTestDisk(t, t.TempDir(), Options{})
	d := w.Disk.(*Disk)
	if d.mappings.unsupported {
		t.Skip("files are mapped from Linux 6.9 on, and this kernel is older")
	}
	const offset, size = env.BlockBytes + 100, 5*env.BlockBytes + 7
	w.Run(func(s *task.Task) {
		f := must(t, s, d.Open(w.Dir+"/f", env.OpenNew))
		defer f.Close()
		content := d.Buffer(8 * env.BlockBytes)
		for i := range content {
			content[i] = byte(1 + i%251)
		}
		must(t, s, f.WriteSync(content, 0))
		v := must(t, s, f.View(offset, size, func(p []byte) (any, error) { return bytes.Clone(p), nil }))
		defer v.Release()
		if !v.(*region).mapped || !bytes.Equal(v.Found().([]byte), content[offset:][:size]) {
			t.Fatalf("mapped: %v; the callback saw %d bytes", v.(*region).mapped, len(v.Found().([]byte)))
		}
		fn(s, d, f, v, content[offset:][:size])
	})
	d.work.wait()
	if d.mappings.count != 0 || len(d.mappings.regions) != 0 {
		t.Errorf("%d mappings are left", d.mappings.count)
	}
}

// send makes the kernel read the bytes, as a socket write does.
func send(t *testing.T, p []byte) ([]byte, error) {
	t.Helper()
	file, err := os.Create(t.TempDir() + "/sent")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	_, err = file.Write(p)
	sent, _ := os.ReadFile(file.Name())
	return sent, err
}

// TestAPartOutlivesItsFile overwrites a range that is in use, truncates the file below it, and
// removes the file.
func TestAPartOutlivesItsFile(t *testing.T) {
	withMappedView(t, func(s *task.Task, d *Disk, f env.File, v env.View, want []byte) {
		must(t, s, f.WriteSync(d.Buffer(8*env.BlockBytes), 0)) // after a truncation, a log overwrites its old data
		must(t, s, f.Truncate(env.BlockBytes))
		must(t, s, d.Remove(f.(*file).path))
		if sent, err := send(t, v.Bytes()); err != nil || !bytes.Equal(sent, want) {
			t.Errorf("%d of %d bytes were sent: %v", len(sent), len(want), err)
		}
	})
}

// If another program truncates a file, sending or examining a mapped range returns an error.
func TestAFileThatAnotherProgramShortens(t *testing.T) {
	withMappedView(t, func(s *task.Task, _ *Disk, f env.File, v env.View, want []byte) {
		if err := os.Truncate(f.(*file).path, 0); err != nil {
			t.Fatal(err)
		}
		if sent, err := send(t, v.Bytes()); !errors.Is(err, unix.EFAULT) {
			t.Errorf("%d bytes were sent: %v", len(sent), err)
		}
		if err := recoverFault(func() { _ = bytes.Count(v.Bytes(), []byte{1}) }); !errors.Is(err, unix.EIO) {
			t.Errorf("examining the range: %v", err)
		}
		if again := must(t, s, f.View(0, len(want), func([]byte) (any, error) { return nil, nil })); len(again.Bytes()) != 0 {
			t.Errorf("%d bytes of an empty file", len(again.Bytes()))
		} else {
			again.Release()
		}
		must(t, s, f.Truncate(0)) // a range that can no longer be copied does not block the truncation
	})
}
