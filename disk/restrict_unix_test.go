//go:build unix

package disk

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"testing"
)

// modes maps the entries of a directory to their modes. "." is the directory itself.
type modes map[string]fs.FileMode

func createWithModes(t *testing.T, all modes) string {
	t.Helper()
	dir := t.TempDir()
	for name, mode := range all {
		path := filepath.Join(dir, name)
		var err error
		if mode.IsDir() {
			err = os.MkdirAll(path, 0o700)
		} else {
			err = os.WriteFile(path, nil, 0o600)
		}
		if err != nil || os.Chmod(path, mode) != nil {
			t.Fatalf("cannot create %s: %v", path, err)
		}
	}
	return dir
}

func checkModes(t *testing.T, dir string, want modes) {
	t.Helper()
	for name, mode := range want {
		info, err := os.Stat(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		if info.Mode() != mode {
			t.Errorf("%s: got %v, want %v", name, info.Mode(), mode)
		}
	}
}

func TestRestrict(t *testing.T) {
	const d, sticky = fs.ModeDir, fs.ModeDir | fs.ModeSticky
	for name, c := range map[string]struct{ before, changes modes }{
		"created with mkdir": {modes{".": d | 0o755, "marker": 0o600, "lost+found": d | 0o700}, modes{".": d | 0o700}},
		"written by Kafka":   {modes{".": d | 0o755, "marker": 0o644, "orders-0": d | 0o755}, modes{".": d | 0o700}},
		"open to a group":    {modes{".": d | 0o750, "marker": 0o644}, nil},
		"a home directory":   {modes{".": d | 0o755, "marker": 0o600, "public_html": d | 0o755}, nil},
		"an empty /tmp":      {modes{".": sticky | 0o777}, nil},
		"a shared volume": {
			modes{".": sticky | 0o777, "marker": 0o644, "journal": 0o644, "orders-0": d | 0o755, "sockets": sticky | 0o777},
			modes{"marker": 0o600, "journal": 0o600, "orders-0": d | 0o700},
		},
	} {
		t.Run(name, func(t *testing.T) {
			dir := createWithModes(t, c.before)
			if err := Restrict(dir, "marker"); err != nil {
				t.Fatal(err)
			}
			maps.Copy(c.before, c.changes)
			checkModes(t, dir, c.before)
		})
	}
}

func TestRestrictKeepsTheModeOfAnotherUsersVolume(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can give a directory away")
	}
	const volume = fs.ModeDir | fs.ModeSetgid | 0o775 // as Kubernetes' fsGroup sets it
	dir := createWithModes(t, modes{".": volume, "marker": 0o664, "journal": 0o664})
	if err := os.Chown(dir, 65534, -1); err != nil {
		t.Fatal(err)
	}
	if err := Restrict(dir, "marker"); err != nil {
		t.Fatal(err)
	}
	checkModes(t, dir, modes{".": volume, "marker": 0o600, "journal": 0o600})
}

func TestAStoreInAnOpenDirectoryIsPrivate(t *testing.T) {
	for name, before := range map[string]modes{
		"empty":                 {".": fs.ModeDir | 0o755},
		"of an earlier release": {".": fs.ModeDir | 0o755, storeMarkerFile: 0o644, "older": fs.ModeDir | 0o755},
	} {
		t.Run(name, func(t *testing.T) {
			dir := createWithModes(t, before)
			if err := NewStore(StoreOptions{Root: dir, MayCreate: true}).Put(t.Context(), "topic/object", nil); err != nil {
				t.Fatal(err)
			}
			checkModes(t, dir, modes{".": fs.ModeDir | 0o700, "topic": fs.ModeDir | 0o700, "topic/object": 0o600})
		})
	}
}
