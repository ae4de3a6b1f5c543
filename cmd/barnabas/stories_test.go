package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"barnabas/cmd/internal/client"
	"barnabas/cmd/internal/faults"
	"barnabas/cmd/internal/start"
	"barnabas/core/config"
	"barnabas/net/fault"
)

var updateStories = flag.Bool("stories.update", false, "write what comes out into the stories, to be looked through")

// TestMain lets the stories run this test binary as the program.
func TestMain(m *testing.M) {
	testscript.Main(m, map[string]func(){"barnabas": main})
}

// TestStories runs the testscript files in testdata/stories: command lines and their expected
// output.
//
// Each story gets its own in-process broker on a free localhost port, which
// BARNABAS_BOOTSTRAP_SERVER points to. The story's broker.properties file configures the broker,
// and a file named faults enables fault injection. Stories can use these commands in addition to
// testscript's:
//
//	exits CODE WORD...   run the command and require this exit code
//	get PATH             GET http://METRICS/PATH; needs metrics.listen=127.0.0.1:0
//	plain FILE           write the last stdout to FILE, with IDs, timestamps and ports masked
//	until REGEXP WORD... repeat the command until its stdout matches
//
// The condition [full] holds with TEST_FULL=1.
func TestStories(t *testing.T) {
	testscript.Run(t, testscript.Params{
		Dir: "testdata/stories", UpdateScripts: *updateStories, Setup: startStoryBroker, Condition: storyCondition,
		Cmds: map[string]func(*testscript.TestScript, bool, []string){"exits": cmdExits, "get": cmdGet, "plain": cmdPlain, "until": cmdUntil},
	})
}

func storyCondition(name string) (bool, error) {
	if name != "full" {
		return false, fmt.Errorf("unknown condition %q", name)
	}
	return os.Getenv("TEST_FULL") == "1", nil
}

func startStoryBroker(e *testscript.Env) error {
	pairs := []config.Pair{
		start.FlagPair("--data", "log.dirs", filepath.Join(e.WorkDir, "data")), start.FlagPair("--listen", "listeners", "PLAINTEXT://localhost:0"),
	}
	if text, err := os.ReadFile(filepath.Join(e.WorkDir, "broker.properties")); err == nil {
		more, err := config.Properties("broker.properties", strings.ReplaceAll(string(text), "$WORK", e.WorkDir))
		if err != nil {
			return err
		}
		pairs = append(pairs, more...)
	}
	settings, _, err := config.Parse(pairs)
	if err != nil {
		return err
	}
	spec := start.BrokerSpec{Settings: settings}
	e.Setenv("HOME", e.WorkDir)
	if _, err := os.Stat(filepath.Join(e.WorkDir, "faults")); err == nil {
		spec.Faults = &fault.Set{Target: &fault.Machines{}}
		spec.Machine = start.FaultMachine(spec.Faults, settings)
		dir, err := faults.EndpointDir(e.Vars)
		if err != nil {
			return err
		}
		control, err := faults.Start(dir, faults.Loopback, spec.Faults)
		if err != nil {
			return err
		}
		e.Defer(control.Close)
	}
	ready, ended, stop := make(chan start.BrokerInfo, 1), make(chan error, 1), make(chan struct{})
	go func() {
		spec.OnReady = func(s start.BrokerInfo) error {
			ready <- s
			return nil
		}
		ended <- start.Serve(spec, stop)
	}()
	select {
	case s := <-ready:
		port := s.Addresses[0][strings.LastIndexByte(s.Addresses[0], ':')+1:]
		e.Setenv(client.BootstrapServerEnv, "127.0.0.1:"+port)
		e.Setenv("PORT", port)
		e.Setenv("METRICS", s.MetricsAddress)
	case err := <-ended:
		return fmt.Errorf("the story's broker does not start: %w", err)
	}
	e.Defer(func() {
		close(stop)
		if err := <-ended; err != nil {
			e.T().Log("the story's broker: ", err)
		}
	})
	return nil
}

func cmdExits(ts *testscript.TestScript, neg bool, words []string) {
	if neg || len(words) < 2 {
		ts.Fatalf("usage: exits CODE WORD...")
	}
	want, err := strconv.Atoi(words[0])
	ts.Check(err)
	err = ts.Exec(words[1], words[2:]...)
	got := 0
	var exit *exec.ExitError
	if errors.As(err, &exit) {
		got = exit.ExitCode()
	} else {
		ts.Check(err)
	}
	if got != want {
		ts.Fatalf("exit code %d, want %d", got, want)
	}
}

func cmdUntil(ts *testscript.TestScript, neg bool, words []string) {
	if neg || len(words) < 2 {
		ts.Fatalf("usage: until REGEXP WORD...")
	}
	pattern, err := regexp.Compile(words[0])
	ts.Check(err)
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); {
		if ts.Check(ts.Exec(words[1], words[2:]...)); pattern.MatchString(ts.ReadFile("stdout")) {
			return
		}
	}
	ts.Fatalf("no match for %s within a minute", pattern)
}

func cmdGet(ts *testscript.TestScript, neg bool, words []string) {
	if neg || len(words) != 1 {
		ts.Fatalf("usage: get PATH")
	}
	response, err := http.Get("http://" + ts.Getenv("METRICS") + words[0])
	ts.Check(err)
	defer response.Body.Close()
	_, err = io.Copy(ts.Stdout(), response.Body)
	ts.Check(err)
	if response.StatusCode != http.StatusOK {
		ts.Fatalf("%s", response.Status)
	}
}

var (
	anyID   = regexp.MustCompile(`(^|[\s"])[A-Za-z0-9_-]{22}($|[\s"])`)
	anyTime = regexp.MustCompile(`"timestamp":\d{13}`)
)

func cmdPlain(ts *testscript.TestScript, neg bool, words []string) {
	if neg || len(words) != 1 {
		ts.Fatalf("usage: plain FILE")
	}
	text := ts.ReadFile("stdout")
	text = anyID.ReplaceAllString(text, "${1}(an id of 22 letters.)${2}")
	text = anyTime.ReplaceAllString(text, `"timestamp":0`)
	text = strings.ReplaceAll(text, ts.Getenv("PORT"), "PORT")
	ts.Check(os.WriteFile(ts.MkAbs(words[0]), []byte(text), 0o600))
}
