package clustertest

import (
	"cmp"
	"context"
	"encoding/gob"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"barnabas/sim/page"
)

// A failed testing.T cannot be reset, and does not reveal its messages. A failing schedule is
// therefore rerun in a child process of the test binary, whose output has the messages.

// rerunVariable holds the path of the replay that a child process runs.
const rerunVariable = "CLUSTERTEST_RERUN"

// replay is a schedule for one call of Explore.
type replay struct {
	Schedule
	Test     string // the full name of the test that calls Explore
	PageFile string // if set, the child process records the brokers' events and saves the page here

	isRerun    bool // this is a child process
	wasReached atomic.Bool
}

// replays holds the *replay of each running call of Replay, by the name of its test.
var replays sync.Map

// findReplay returns the replay that applies to the named test, or nil.
func findReplay(test string) (*replay, error) {
	var found *replay
	replays.Range(func(name, r any) bool {
		if strings.HasPrefix(test+"/", name.(string)+"/") {
			found = r.(*replay)
		}
		return found == nil
	})
	path := os.Getenv(rerunVariable)
	if path == "" {
		return found, nil
	}
	if found != nil {
		found.wasReached.Store(true)
	}
	found = &replay{isRerun: true}
	if err := loadGob(path, found); err != nil {
		return nil, fmt.Errorf("invalid %s: %w", rerunVariable, err)
	}
	return found, nil
}

// startDirectory is where go test started the test binary, which is the package's directory.
var startDirectory, _ = os.Getwd()

// rerunResult is the outcome of a child process.
type rerunResult struct {
	failure *failure   // nil if the test passed, or failed without a message
	page    *page.Page // nil unless it was asked for
}

// rerun runs a schedule in a child process, which is killed at the deadline.
func (e *exploration) rerun(s Schedule, wantsPage bool, deadline time.Time) (result rerunResult, err error) {
	program, err := os.Executable()
	if err != nil {
		return result, err
	}
	dir, err := os.MkdirTemp("", "barnabas-rerun-")
	if err != nil {
		return result, err
	}
	defer os.RemoveAll(dir)
	r, path := &replay{Schedule: s, Test: e.name}, filepath.Join(dir, "replay")
	if wantsPage {
		r.PageFile = filepath.Join(dir, "page")
	}
	if err := saveGob(path, r); err != nil {
		return result, err
	}
	ctx, cancel := context.WithDeadline(context.Background(), deadline)
	defer cancel()
	arguments := append(ownFlags(), "-test.run="+exactPattern(e.name), fmt.Sprint("-test.short=", testing.Short()))
	child := exec.CommandContext(ctx, program, arguments...)
	child.Dir, child.Env, child.WaitDelay = startDirectory, append(os.Environ(), rerunVariable+"="+path), time.Second
	output, err := child.CombinedOutput()
	if _, hasFailed := errors.AsType[*exec.ExitError](err); !hasFailed || ctx.Err() != nil {
		return result, cmp.Or(ctx.Err(), err)
	}
	if result.failure = parseFailure(string(output), e.name); result.failure != nil && wantsPage {
		result.page = new(page.Page)
		if err := loadGob(r.PageFile, result.page); err != nil {
			return rerunResult{}, err
		}
	}
	return result, nil
}

func saveGob(path string, value any) error {
	file, err := os.Create(path)
	if err != nil {
		return err
	}
	return errors.Join(gob.NewEncoder(file).Encode(value), file.Close())
}

func loadGob(path string, value any) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	return gob.NewDecoder(file).Decode(value)
}

// rerunCommand returns the command that reruns the tests that match a pattern.
func rerunCommand(pattern string) string {
	command := "go test"
	if hasSynctestsTag {
		command += " -tags synctests"
	}
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, s := range info.Settings {
			if s.Key == "-race" && s.Value == "true" {
				command += " -race"
			}
		}
		if tested, ok := strings.CutSuffix(info.Path, ".test"); ok {
			command += " " + tested
		}
	}
	command += fmt.Sprintf(" -run '%s'", strings.ReplaceAll(pattern, "'", `'\''`))
	if own := ownFlags(); len(own) > 0 {
		command += " -args " + strings.Join(own, " ")
	}
	return command
}

// exactPattern returns the -run pattern that matches only the named test.
func exactPattern(name string) string {
	var levels []string
	for part := range strings.SplitSeq(name, "/") {
		levels = append(levels, "^"+regexp.QuoteMeta(part)+"$")
	}
	return strings.Join(levels, "/")
}

// ownFlags returns the flags that the test's author defined and that are set.
func ownFlags() (own []string) {
	flag.Visit(func(f *flag.Flag) {
		if !strings.HasPrefix(f.Name, "test.") {
			own = append(own, fmt.Sprintf("-%s=%s", f.Name, f.Value))
		}
	})
	return own
}
