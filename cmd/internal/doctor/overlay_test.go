package doctor

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/net/host"
)

// runOnOverlay runs body in a task with an overlay disk.
func runOnOverlay(t *testing.T, body func(*task.Task, env.Disk)) {
	t.Helper()
	h := host.New(host.Options{})
	d := newOverlayDisk(h)
	h.Loop().Go("story", func(task *task.Task) {
		body(task, d)
		h.Fail(errDone)
	})
	if err := h.Run(nil); !errors.Is(err, errDone) {
		t.Fatal(err)
	}
}

func wait[T any](t *testing.T, on *task.Task, p *task.Pending[T]) T {
	t.Helper()
	value, err := p.Wait(on)
	if err != nil {
		t.Error(err)
	}
	return value
}

// TestOverlayFile applies random reads, writes and truncations to an existing and a new file, and
// compares with an in-memory model. The real file must not change.
func TestOverlayFile(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for round := range 40 {
		path := filepath.Join(t.TempDir(), "file")
		var model []byte
		if round%2 == 0 {
			model = bytes.Repeat([]byte("real"), random.IntN(8000))
			if err := os.WriteFile(path, model, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		before := bytes.Clone(model)
		runOnOverlay(t, func(on *task.Task, d env.Disk) {
			file := wait(t, on, d.Open(path, env.OpenCreate))
			for range 60 {
				at := random.IntN(4 * 8192)
				p := bytes.Repeat([]byte{byte(random.IntN(2) * random.IntN(256))}, random.IntN(3*4096))
				switch random.IntN(4) {
				case 0, 1:
					if len(p) == 0 {
						continue
					}
					wait(t, on, file.WriteAt(p, int64(at)))
					model = append(model, make([]byte, max(0, at+len(p)-len(model)))...)
					copy(model[at:], p)
				case 2:
					if random.IntN(4) == 0 {
						wait(t, on, file.Truncate(int64(at)))
						model = append(model[:min(at, len(model))], make([]byte, max(0, at-len(model)))...)
					}
				case 3:
					n := wait(t, on, file.ReadAt(p, int64(at)))
					if want := model[min(at, len(model)):min(at+len(p), len(model))]; !bytes.Equal(p[:n], want) {
						t.Fatalf("round %d: %d bytes at %d differ", round, n, at)
					}
				}
				if size := wait(t, on, file.Size()); size != int64(len(model)) {
					t.Fatalf("round %d: %d bytes, want %d", round, size, len(model))
				}
			}
			file.Close()
		})
		after, _ := os.ReadFile(path)
		if !bytes.Equal(after, before) {
			t.Error("the real file has changed")
		}
	}
}

// TestOverlayNames checks that creating, renaming and removing files affects only the overlay.
func TestOverlayNames(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"one", "two"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(name), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	before := snapshotDir(t, dir)
	runOnOverlay(t, func(on *task.Task, d env.Disk) {
		at := func(name string) string { return dir + "/" + name }
		if _, err := d.Open(at("absent"), env.OpenExisting).Wait(on); !errors.Is(err, env.ErrNotExist) {
			t.Errorf("opened what is not there: %v", err)
		}
		if _, err := d.Open(at("one"), env.OpenNew).Wait(on); !errors.Is(err, env.ErrExist) {
			t.Errorf("made what is there: %v", err)
		}
		wait(t, on, d.Open(at("three"), env.OpenNew)).Close()
		wait(t, on, d.Rename(at("one"), at("two")))
		wait(t, on, d.MkdirAll(at("below")))
		wait(t, on, d.Open(at("below/four"), env.OpenCreate)).Close()
		if names := wait(t, on, d.List(dir)); !slices.Equal(names, []string{"three", "two"}) {
			t.Errorf("%q", names)
		}
		if names := wait(t, on, d.List(at("below"))); !slices.Equal(names, []string{"four"}) {
			t.Errorf("%q", names)
		}
		p := make([]byte, 9)
		file := wait(t, on, d.Open(at("two"), env.OpenExisting))
		if n := wait(t, on, file.ReadAt(p, 0)); string(p[:n]) != "one" {
			t.Errorf("renamed, it has %q", p[:n])
		}
		file.Close()
		wait(t, on, d.Remove(at("two")))
		if _, err := d.Remove(at("two")).Wait(on); !errors.Is(err, env.ErrNotExist) {
			t.Errorf("removed twice: %v", err)
		}
	})
	if after := snapshotDir(t, dir); after != before {
		t.Errorf("%s\nnow\n%s", before, after)
	}
}

// snapshotDir returns the names, modes, sizes, modification times and checksums of everything under
// dir.
func snapshotDir(t *testing.T, dir string) string {
	t.Helper()
	var text strings.Builder
	err := filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := os.Lstat(path)
		if err != nil {
			return err
		}
		fmt.Fprintf(&text, "%s %v %d %d", path, info.Mode(), info.Size(), info.ModTime().UnixNano())
		if info.Mode().IsRegular() {
			p, err := os.ReadFile(path)
			if err != nil {
				return err
			}
			fmt.Fprintf(&text, " %08x", crc32.ChecksumIEEE(p))
		}
		text.WriteByte('\n')
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return text.String()
}
