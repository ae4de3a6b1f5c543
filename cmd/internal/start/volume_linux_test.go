package start

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"barnabas/cmd/internal/cli"
)

func TestVolumeOf(t *testing.T) {
	link := filepath.Join(t.TempDir(), "link")
	if err := os.Symlink("/proc/self", link); err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]string{"/": "", "/proc": "/proc", "/proc/absent/data": "/proc", link + "/data": "/proc"} {
		if got := volumeOf(path); got != want {
			t.Errorf("volume of %s: got %q, want %q", path, got, want)
		}
	}
}

func TestStartWithoutItsVolumeIsRejected(t *testing.T) {
	home, dir := t.TempDir(), t.TempDir()
	data, file := filepath.Join(dir, "data"), filepath.Join(home, ".local/state/barnabas/ports/9092")
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	start := func(step string, want int) {
		t.Helper()
		code, stderr := startIn(t, dir, home, "--data "+data)
		if code != want || want != 0 && !strings.Contains(stderr, "is not mounted") {
			t.Fatalf("%s: exit %d, want %d\n%s", step, code, want, stderr)
		}
	}
	recordVolume := func(volume string) {
		content, _ := json.Marshal(portOwner{DataDir: data, Volume: volume})
		must(os.WriteFile(file, content, 0o600))
	}
	start("first start", 0)
	must(os.RemoveAll(data))
	start("deleted directory", 0)
	recordVolume(data)
	start("directory that has left its volume", 0)
	recordVolume("/proc")
	must(os.RemoveAll(data))
	start("deleted link to a mounted volume", 0)
	recordVolume(data)
	must(os.RemoveAll(data))
	start("unmounted volume", cli.ExitUsage)
	must(os.Remove(file))
	start("deleted record", 0)
}
