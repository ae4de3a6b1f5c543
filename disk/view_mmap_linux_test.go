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

// withMappedView is a file with a part that is mapped, since it was asked for twice.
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
		for _, mapped := range []bool{false, true} {
			v := must(t, s, f.View(offset, size, func(p []byte) (any, error) { return bytes.Clone(p), nil }))
			if v.(*region).mapped != mapped || !bytes.Equal(v.Found().([]byte), content[offset:][:size]) {
				t.Fatalf("mapped is %v; %d bytes were found", v.(*region).mapped, len(v.Found().([]byte)))
			}
			if mapped {
				fn(s, d, f, v, content[offset:][:size])
			}
			v.Release()
		}
	})
	d.work.wait()
	if d.mappings.count != 0 || len(d.mappings.regions) != 0 {
		t.Errorf("%d mappings are left", d.mappings.count)
	}
}

// send has the system read the bytes, as a socket does.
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

// TestAPartOutlivesItsFile writes other bytes over a part that is held, cuts the file below it, and removes it.
func TestAPartOutlivesItsFile(t *testing.T) {
	withMappedView(t, func(s *task.Task, d *Disk, f env.File, v env.View, want []byte) {
		must(t, s, f.WriteSync(d.Buffer(8*env.BlockBytes), 0)) // after a cut, a log writes over what it had
		must(t, s, f.Truncate(env.BlockBytes))
		must(t, s, d.Remove(f.(*file).path))
		if sent, err := send(t, v.Bytes()); err != nil || !bytes.Equal(sent, want) {
			t.Errorf("%d of %d bytes were sent: %v", len(sent), len(want), err)
		}
	})
}

// TestAFileThatAnotherProgramShortens: whoever sends what was mapped gets an error, and so does who looks at it in an inspection.
func TestAFileThatAnotherProgramShortens(t *testing.T) {
	withMappedView(t, func(s *task.Task, _ *Disk, f env.File, v env.View, want []byte) {
		if err := os.Truncate(f.(*file).path, 0); err != nil {
			t.Fatal(err)
		}
		if sent, err := send(t, v.Bytes()); !errors.Is(err, unix.EFAULT) {
			t.Errorf("%d bytes were sent: %v", len(sent), err)
		}
		if err := recoverFault(func() { _ = bytes.Count(v.Bytes(), []byte{1}) }); !errors.Is(err, unix.EIO) {
			t.Errorf("to look at it: %v", err)
		}
		if again := must(t, s, f.View(0, len(want), func([]byte) (any, error) { return nil, nil })); len(again.Bytes()) != 0 {
			t.Errorf("%d bytes of an empty file", len(again.Bytes()))
		} else {
			again.Release()
		}
		must(t, s, f.Truncate(0)) // a part that can't be copied any more is no obstacle
	})
}
