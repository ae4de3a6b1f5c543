//go:build unix

package main

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"
)

func TestBadOptions(t *testing.T) {
	for args, want := range map[string]string{
		"--configurations 2-fsync": "unknown configuration",
		"--tiered=2-fsync":         "unknown configuration",
		"--configurations=":        "is empty",
		"--duration 0s":            "must be positive",
		"--duration 20":            "must be a duration",
		"--rate -1":                "invalid argument",
		"--binary ./absent":        "no such file",
		"3m":                       "unexpected argument",
	} {
		_, err := parseOptions(strings.Fields(args), io.Discard)
		checkError(t, err, want)
	}
}

// fakeBroker returns options whose broker is a shell script. The script first writes its process ID
// to the file "pid" in the options' directory.
func fakeBroker(t *testing.T, script string) options {
	dir := t.TempDir()
	o := options{binary: dir + "/broker", dir: dir, duration: time.Second, configurations: configurations[:1]}
	script = "#!/bin/sh\necho $$ >\"${0%/*}/pid\"\n" + script
	if err := os.WriteFile(o.binary, []byte(script), 0o755); err != nil {
		t.Fatal(err)
	}
	return o
}

func fakeBrokerPID(o options) (int, error) {
	text, _ := os.ReadFile(filepath.Join(o.dir, "pid"))
	return strconv.Atoi(strings.TrimSpace(string(text)))
}

// checkCleanup checks that the fake broker is gone, and how many broker logs were kept.
func checkCleanup(t *testing.T, o options, wantLogs int) {
	t.Helper()
	if pid, err := fakeBrokerPID(o); err != nil || syscall.Kill(pid, 0) != syscall.ESRCH {
		t.Errorf("broker process %d still exists or never ran (%v)", pid, err)
	}
	if logs, _ := filepath.Glob(filepath.Join(o.dir, "*", "*", "broker-1.log")); len(logs) != wantLogs {
		t.Errorf("kept logs: got %v, want %d", logs, wantLogs)
	}
}

func TestMisbehavingBrokerFailsTheRun(t *testing.T) {
	for script, want := range map[string]string{
		"exit 0":     "exited unexpectedly (exit status 0)",
		"kill -9 $$": "exited unexpectedly (signal: killed)",
		"echo 'DAMAGED: offsets 1 to 2' >&2; exec sleep 600": `logged: "DAMAGED: offsets 1 to 2"`,
		"echo 'LOST: soak-1-0 ends'; exec sleep 600":         `logged: "LOST`,
		"echo 'DATA LOSS: truncating'; exec sleep 600":       `logged: "DATA LOSS`,
		"printf 'panic: no newline'; exit 2":                 `logged: "panic`,
	} {
		t.Run(want, func(t *testing.T) {
			o := fakeBroker(t, script)
			var out strings.Builder
			code := run(t.Context(), o, &out)
			if code != exitFailed || !strings.Contains(out.String(), want) || !strings.Contains(out.String(), "kept in "+o.dir) {
				t.Errorf("exit code %d, output:\n%s", code, &out)
			}
			checkCleanup(t, o, 1)
		})
	}
}

func TestInterruptKillsPausedBroker(t *testing.T) {
	o := fakeBroker(t, "kill -STOP $$")
	ctx, interrupt := context.WithCancel(t.Context())
	go func() {
		defer interrupt()
		poll(ctx, time.Minute, "after the start", func() error {
			_, err := fakeBrokerPID(o)
			return err
		})
	}()
	if code := run(ctx, o, io.Discard); code != exitInterrupted {
		t.Errorf("exit code: got %d, want %d", code, exitInterrupted)
	}
	checkCleanup(t, o, 0)
}
