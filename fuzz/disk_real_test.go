//go:build unix

package fuzz

import (
	"encoding/json"
	"flag"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/disk"
)

var (
	diskScripts = flag.Int("disk.scripts", 64, "how many random scripts TestDiskScripts runs")
	diskKills   = flag.Int("disk.kills", 32, "how many scripts TestDiskScriptsKilled runs, each in a process of its own")
	diskSeed    = flag.Uint64("disk.seed", 1, "the first script's seed; 0 picks a random one")
)

// firstSeed returns the seed of the first script.
func firstSeed() uint64 {
	if *diskSeed != 0 {
		return *diskSeed
	}
	return rand.Uint64() >> 16
}

// realProcess is a process on the real disk, with a minimal event loop.
type realProcess struct {
	diskRunner
	posix *disk.Disk
	loop  *task.Loop
	inbox chan task.Input
	start time.Time
}

// newRealProcess opens the real disk, with options chosen by the seed.
func newRealProcess(dataDir string, seed uint64) *realProcess {
	r := &realProcess{loop: task.NewLoop(0, nil), inbox: make(chan task.Input, 1024), start: time.Now()}
	options := disk.Options{Dir: dataDir, Buffered: seed%4 == 0, Workers: []int{0, 0, 1, 2}[seed/4%4], Ring: seed/16%2 == 1}
	r.posix = disk.New(r.loop, func(in task.Input) { r.inbox <- in }, options)
	r.disk, r.dir = r.posix, dataDir+"/"
	return r
}

func (r *realProcess) run(body func(t *task.Task)) {
	ended := false
	r.loop.Go("story", func(t *task.Task) {
		body(t)
		ended = true
	})
	var completions []task.Input
	for {
		r.loop.Step(task.Instant(time.Since(r.start)), completions, nil)
		if ended {
			return
		}
		completions = append(completions[:0], <-r.inbox)
	}
}

// lockPath returns the path of a directory's lock file, which is next to it.
func lockPath(dir string) string { return dir + ".lock" }

// readRealState reads a directory as the next process would: after acquiring its lock.
func readRealState(t *testing.T, dataDir string) (state diskState) {
	t.Helper()
	r := newRealProcess(dataDir, 1)
	defer r.posix.Stop()
	r.run(func(s *task.Task) {
		_, err := r.disk.Lock(lockPath(dataDir)).Wait(s)
		if err == nil {
			state, err = readState(s, r.disk, r.dir)
		}
		if err != nil {
			t.Fatal(err)
		}
	})
	return state
}

// TestDiskScripts runs random scripts on the real disk. Their outcomes and final state must match
// the simulated disk's for some order of the concurrent operations.
func TestDiskScripts(t *testing.T) {
	if testing.Short() {
		t.Skip("-short: random scripts on the real disk")
	}
	first, replays := firstSeed(), 0
	for seed := first; seed < first+uint64(*diskScripts); seed++ {
		script, dir := generateScript(seed), t.TempDir()
		r := newRealProcess(dir, seed)
		var outcomes [][]string
		r.run(func(s *task.Task) {
			for _, ops := range script {
				outcomes = append(outcomes, r.batch(s, ops))
			}
			for handle := range r.files {
				r.close(handle)
			}
		})
		r.posix.Stop()
		left := readRealState(t, dir)
		j := orderChecker{script: script, outcomes: outcomes, allowed: func(order []diskOp) bool { return canLeaveState(order, left) }}
		if !j.find(0, nil) {
			t.Fatalf("-disk.seed %d: the simulated disk does not allow this:\n%s%v", seed, formatScript(script, outcomes), left)
		}
		replays += j.replays
	}
	t.Logf("%d scripts from seed %d, %d replays", *diskScripts, first, replays)
}

// These environment variables make the test binary act as the child that is killed.
const (
	scriptSeedEnv = "DISK_SCRIPT_SEED"
	scriptDirEnv  = "DISK_SCRIPT_FOLDER"
)

// TestDiskScriptsKilled ends each script with kill -9 while its last batch is in progress.
func TestDiskScriptsKilled(t *testing.T) {
	if os.Getenv(scriptSeedEnv) != "" {
		childMain(t)
	}
	if testing.Short() {
		t.Skip("-short: real processes that are killed")
	}
	first := firstSeed()
	for seed := first; seed < first+uint64(*diskKills); seed++ {
		script, dir := generateScript(seed), t.TempDir()
		outcomes := runKilledChild(t, seed, dir)
		left := readRealState(t, filepath.Join(dir, "disk"))
		last := script[len(script)-1]
		j := orderChecker{script: script, outcomes: outcomes, allowed: func(order []diskOp) bool { return canCrashIntoState(order, last, left) }}
		if !j.find(0, nil) {
			t.Fatalf("-disk.seed %d: the simulated disk does not allow this:\n%s%v", seed, formatScript(script, outcomes), left)
		}
	}
	t.Logf("%d scripts from seed %d", *diskKills, first)
}

// runKilledChild runs a script in a child that kills itself, and returns the outcomes that it had
// observed.
func runKilledChild(t *testing.T, seed uint64, dir string) (outcomes [][]string) {
	t.Helper()
	child := exec.Command(os.Args[0], "-test.run=^TestDiskScriptsKilled$")
	child.Env = append(os.Environ(), scriptSeedEnv+"="+strconv.FormatUint(seed, 10), scriptDirEnv+"="+dir)
	output, err := child.CombinedOutput()
	if child.ProcessState == nil || child.ProcessState.ExitCode() != -1 {
		t.Fatalf("the process was not killed: %v\n%s", err, output)
	}
	text, err := os.ReadFile(filepath.Join(dir, "outcomes"))
	if err == nil {
		err = json.Unmarshal(text, &outcomes)
	}
	if err != nil {
		t.Fatal(err)
	}
	return outcomes
}

// childMain runs in the child process.
func childMain(t *testing.T) {
	seed, _ := strconv.ParseUint(os.Getenv(scriptSeedEnv), 10, 64)
	dir := os.Getenv(scriptDirEnv)
	script := generateScript(seed)
	if err := os.Mkdir(filepath.Join(dir, "disk"), 0o700); err != nil {
		t.Fatal(err)
	}
	r := newRealProcess(filepath.Join(dir, "disk"), seed)
	r.run(func(s *task.Task) {
		if _, err := r.disk.Lock(lockPath(filepath.Join(dir, "disk"))).Wait(s); err != nil {
			t.Fatal(err)
		}
		outcomes := [][]string{}
		for _, ops := range script[:len(script)-1] {
			outcomes = append(outcomes, r.batch(s, ops))
		}
		text, err := json.Marshal(outcomes)
		if err == nil {
			err = os.WriteFile(filepath.Join(dir, "outcomes"), text, 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
		for _, o := range script[len(script)-1] {
			r.begin(o)
		}
		delay := time.Duration(env.NewRandom(seed, 10).Below(300, 1)) * time.Microsecond
		for start := time.Now(); time.Since(start) < delay; {
			_ = start // spin while the disk's workers run
		}
		_ = syscall.Kill(os.Getpid(), syscall.SIGKILL)
		select {}
	})
}
