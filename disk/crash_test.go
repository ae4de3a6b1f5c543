package disk

import (
	"os"
	"os/exec"
	"runtime"
	"slices"
	"testing"
	"time"

	"barnabas/core/env/envtest"
	"barnabas/core/task"
)

// Environment variables with which the test re-executes itself as the process to be killed.
const (
	crashScenario = "DISK_TEST_CRASH_STORY"
	crashDir      = "DISK_TEST_CRASH_FOLDER"
	crashDelay    = "DISK_TEST_CRASH_DELAY"
	crashRing     = "DISK_TEST_CRASH_RING" // if set, use io_uring
)

// TestCrashStories runs each scenario in its own process, kills that with SIGKILL, and checks that
// the resulting files are a state that the simulated disk allows. Like a broker, the checker first
// acquires the lock.
func TestCrashStories(t *testing.T) {
	if name := os.Getenv(crashScenario); name != "" {
		runUntilKilled(t, name)
	}
	for _, c := range envtest.DiskCrashes(t) {
		for _, way := range []struct{ delay, ring string }{{"0s", ""}, {"30us", ""}, {"200us", ""}, {"30us", "ring"}} {
			t.Run(c.Name+" "+way.delay+way.ring, func(t *testing.T) {
				if way.ring != "" {
					requireRing(t)
				}
				if c.Name == "sync_all" && runtime.GOOS != "linux" {
					t.Skip("only Linux has SyncAll")
				}
				dir := tempDir(t)
				runKilledProcess(t, "^TestCrashStories$", crashScenario+"="+c.Name, crashDir+"="+dir, crashDelay+"="+way.delay, crashRing+"="+way.ring)
				w := openTestDisk(t, dir, Options{})
				w.Run(func(s *task.Task) {
					must(t, s, w.Disk.Lock(dir+".lock"))
					got, err := envtest.ReadDisk(s, w)
					if err != nil {
						t.Fatal(err)
					}
					if !slices.Contains(c.Outcomes("process"), got) {
						t.Errorf("the simulated disk does not allow %s", got)
					}
				})
			})
		}
	}
}

// runKilledProcess runs a test in a process that kills itself.
func runKilledProcess(t *testing.T, test string, environment ...string) {
	t.Helper()
	child := exec.Command(os.Args[0], "-test.run="+test)
	child.Env = append(os.Environ(), environment...)
	output, err := child.CombinedOutput()
	// On Windows, a killed process has the exit code of a failed test, but has printed nothing.
	if code := child.ProcessState.ExitCode(); child.ProcessState == nil ||
		code != -1 && (runtime.GOOS != "windows" || code != 1 || len(output) > 0) {
		t.Fatalf("the process was not killed: %v\n%s", err, output)
	}
}

// runUntilKilled is the body of the process to be killed.
func runUntilKilled(t *testing.T, name string) {
	dir := os.Getenv(crashDir)
	w := openTestDisk(t, dir, Options{Ring: os.Getenv(crashRing) != ""})
	delay, _ := time.ParseDuration(os.Getenv(crashDelay))
	for _, c := range envtest.DiskCrashes(t) {
		if c.Name != name {
			continue
		}
		w.Run(func(s *task.Task) {
			must(t, s, w.Disk.Lock(dir+".lock"))
			if err := c.Run(s, w); err != nil {
				t.Fatal(err)
			}
			for begun := time.Now(); time.Since(begun) < delay; {
				_ = begun // the worker pool keeps running meanwhile
			}
			killSelf()
		})
	}
}

// killSelf kills the process with SIGKILL.
func killSelf() {
	self, _ := os.FindProcess(os.Getpid())
	_ = self.Kill()
	select {}
}
