package start

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"barnabas/cmd/internal/cli"
	"barnabas/core/env"
)

// startIn runs a fake broker, which formats its data directory, in the working directory.
func startIn(t *testing.T, dir, home, flags string) (code int, stderr string) {
	t.Helper()
	t.Chdir(dir)
	p := newTestProgram()
	p.Environ = []string{"HOME=" + home}
	p.Serve = func(s BrokerSpec, stop <-chan struct{}) error {
		if err := os.MkdirAll(s.Settings.DataDir(), 0o700); err != nil {
			return err
		}
		if err := os.WriteFile(filepath.Join(s.Settings.DataDir(), "meta.properties"), nil, 0o600); err != nil {
			return err
		}
		return fakeServe(new(BrokerSpec), true, nil)(s, stop)
	}
	return p.Run(strings.Fields("start " + flags)), p.Err.String()
}

func TestSecondClusterAtAPortIsRejected(t *testing.T) {
	config := filepath.Join(t.TempDir(), "broker.properties")
	if err := os.WriteFile(config, []byte("log.dirs=data\nlisteners=PLAINTEXT://:9092\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	withConfig := "--config " + config
	// A step is a working directory and flags. Only the last one may be rejected.
	for name, c := range map[string]struct {
		steps      []string
		isRejected bool
	}{
		"absent config":                  {[]string{"a " + withConfig, "a "}, true},
		"absent config, older directory": {[]string{"a ", "a --data data " + withConfig, "a "}, true},
		"another working directory":      {[]string{"a " + withConfig, "b " + withConfig}, true},
		"default directory":              {[]string{"a ", "b "}, true},
		"several brokers":                {[]string{"a ", "b --brokers 3"}, true},
		"after --dev":                    {[]string{"a ", "b --dev", "b "}, true},
		"restart":                        {[]string{"a " + withConfig, "a " + withConfig}, false},
		"named directory":                {[]string{"a ", "b --data barnabas-data", "b ", "a "}, false},
		"another port":                   {[]string{"a ", "b --listen localhost:9093"}, false},
		"free port":                      {[]string{"a --listen localhost:0", "b --listen localhost:0"}, false},
	} {
		t.Run(name, func(t *testing.T) {
			home, dirs := t.TempDir(), map[string]string{"a": t.TempDir(), "b": t.TempDir()}
			for i, step := range c.steps {
				dir, flags, _ := strings.Cut(step, " ")
				code, stderr := startIn(t, dirs[dir], home, flags)
				isRejected := code == cli.ExitUsage && strings.Contains(stderr, "was last served from the data directory "+dirs["a"])
				if want := c.isRejected && i == len(c.steps)-1; isRejected != want || !want && code != 0 {
					t.Fatalf("step %q: exit %d, want rejected: %t\n%s", step, code, want, stderr)
				}
			}
		})
	}
}

func TestPortWithoutAnOwnerIsFree(t *testing.T) {
	home, first := t.TempDir(), t.TempDir()
	startIn(t, first, home, "")
	if err := os.RemoveAll(filepath.Join(first, "barnabas-data")); err != nil {
		t.Fatal(err)
	}
	unusable := filepath.Join(home, ".local/state/barnabas/ports/9092") // a file
	for _, home := range []string{home, "", "", unusable, unusable} {
		if code, stderr := startIn(t, t.TempDir(), home, ""); code != 0 {
			t.Errorf("home %q: exit %d\n%s", home, code, stderr)
		}
	}
}

func TestPortsAreNotRecordedInTheDataDirectory(t *testing.T) {
	home := t.TempDir()
	code, stderr := startIn(t, home, home, "--data .")
	if files, _ := os.ReadDir(home); code != 0 || len(files) != 1 {
		t.Errorf("exit %d and files %v, want only meta.properties\n%s", code, files, stderr)
	}
}

func TestOriginalOfAMovedDirectoryIsRejected(t *testing.T) {
	const earlier, later = -time.Hour, time.Hour
	const stopped, crashed = "version=1\ncluster.id=a\nnode.id=1\n", "version=2\ncluster.id=a\nnode.id=1\n"
	// The copy in "moved" has served the port. Each case is a start on the default directory after that.
	for name, c := range map[string]struct {
		flags, meta, location string
		lastStart             time.Duration // relative to that of the copy
		isRejected            bool
	}{
		"absent --data":       {"", stopped, "original", earlier, true},
		"named original":      {"--data barnabas-data", stopped, "original", earlier, true},
		"only one crashed":    {"", crashed, "original", earlier, true},
		"another cluster":     {"", "version=1\ncluster.id=b\nnode.id=1\n", "original", earlier, false},
		"another node":        {"", "version=1\ncluster.id=a\nnode.id=2\n", "original", earlier, false},
		"another port":        {"--listen localhost:9093", stopped, "original", earlier, false},
		"--dev":               {"--dev", stopped, "original", earlier, false},
		"recovered original":  {"", stopped, "original", later, false},
		"copy of the copy":    {"", stopped, "moved", earlier, false},
		"location is deleted": {"", stopped, "", earlier, false},
	} {
		t.Run(name, func(t *testing.T) {
			home, dir, now := t.TempDir(), t.TempDir(), time.Now()
			noteStart := func(data, meta, location string, at time.Time) {
				path := filepath.Join(dir, data, env.LocationFile)
				err := errors.Join(
					os.WriteFile(filepath.Join(dir, data, "meta.properties"), []byte(meta), 0o600),
					os.WriteFile(path, []byte(location), 0o600),
					os.Chtimes(path, at, at),
				)
				if err != nil {
					t.Fatal(err)
				}
			}
			startIn(t, dir, home, "")
			startIn(t, dir, home, "--data moved")
			noteStart("moved", stopped, "moved", now)
			if c.location != "" {
				noteStart("barnabas-data", c.meta, c.location, now.Add(c.lastStart))
			}
			code, stderr := startIn(t, dir, home, c.flags)
			isRejected := code == cli.ExitUsage && strings.Contains(stderr, "is an older state of it")
			if isRejected != c.isRejected || !isRejected && code != 0 {
				t.Fatalf("exit %d, want rejected: %t\n%s", code, c.isRejected, stderr)
			}
			if err := os.Rename(filepath.Join(dir, "moved"), filepath.Join(dir, "abandoned")); err != nil {
				t.Fatal(err)
			}
			if code, stderr := startIn(t, dir, home, c.flags); code != 0 {
				t.Errorf("after the copy was renamed: exit %d\n%s", code, stderr)
			}
		})
	}
}
