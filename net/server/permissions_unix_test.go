//go:build unix

package server

import (
	"os"
	"testing"

	"barnabas/core/config"
)

func TestAnOpenDataDirectoryIsClosed(t *testing.T) {
	dir := t.TempDir()
	if err := os.Chmod(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	settings, _, err := config.Parse([]config.Pair{{Name: "log.dirs", Value: dir}, {Name: "listeners", Value: "PLAINTEXT://127.0.0.1:0"}})
	if err != nil {
		t.Fatal(err)
	}
	stop := make(chan struct{})
	stopWhenReady := func(Started) error {
		close(stop)
		return nil
	}
	if err := New(Options{Settings: settings, NoSync: true, Ready: stopWhenReady}).Run(stop); err != nil {
		t.Fatal(err)
	}
	info, err := os.Stat(dir)
	if err != nil {
		t.Fatal(err)
	}
	if got := info.Mode().Perm(); got != 0o700 {
		t.Errorf("mode: got %o, want 700", got)
	}
}
