//go:build e2e && unix

package chaos

import (
	"net"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/shell"
)

func TestShapesWithCommands(t *testing.T) {
	t.Parallel()
	const ledger = `"$BARNABAS_STATE_DIR/ledger"`
	const hasRecord20 = `grep -q '"record-20"' "$BARNABAS_INPUTS" || exit 2
		grep -q '"record-20"' "$BARNABAS_OUTPUTS" || { echo no 20; exit 1; }`
	program, _ := os.Executable()
	runShapeTests(t, map[string]shapeTest{
		"sink": {
			flags: "--input orders", commands: []string{"--output-command", "cat " + ledger}, shape: "sink", want: "holds: 50 inputs",
		},
		"stale outputs": {
			flags: "--input orders", commands: []string{"--output-command", "echo record-1"}, shape: "sink",
			code: cli.ExitFailure, want: "prints outputs before the service has started",
		},
		"failed setup": {
			flags: bothTopics, commands: []string{"--setup", `printf '\033no database'; exit 3`}, shape: "none",
			code: cli.ExitFailure, want: "--setup has failed: exit status 3\n  \\x1bno database",
		},
		"input command": {
			flags: "--faults=brokers --rate 5 --expect exactly-once", shape: "idle", want: "holds: 4 inputs, 5 outputs",
			commands: []string{
				"--output-command", "cat " + ledger,
				"--input-command", `read -r value && printf '%s\t%s\n' "$BARNABAS_ID" "$value" >>` + ledger + ` && [ "$BARNABAS_KEY" != record-3 ]`,
			},
		},
		"check": {
			flags: bothTopics + "--max-delay 1s", commands: []string{"--check", hasRecord20}, shape: "lossy-later", misbehaves: true,
			code: cli.ExitViolation, want: "--check has failed: exit status 1\n    no 20",
		},
		"check with leftover state": {
			flags: bothTopics, commands: []string{"--check", hasRecord20}, shape: "lossy", misbehaves: true,
			code: cli.ExitFailure, want: "The first run passed",
		},
		"avro": {
			flags: bothTopics + "--schema-registry --match json:id", shape: "avro", want: "holds: 50 inputs",
			commands: []string{"--setup", cli.ShellQuoteIfNeeded(program) + " service register"},
		},
	})
}

func newCommandRun(t *testing.T) *seedRun {
	e := &experiment{p: &cli.Program{Environ: os.Environ()}, timeout: time.Minute}
	return &seedRun{experiment: e, ctx: t.Context(), dir: t.TempDir(), found: oneInput("")}
}

func TestOnlyExitCode1OfAFinishedServiceViolatesACheck(t *testing.T) {
	for _, row := range []struct {
		command  string
		progress *progress
		want     verdict // "" for an error
	}{
		{"exit 0", caughtUp(), holds},
		{"exit 1", caughtUp(), violated},
		{"exit 2", caughtUp(), ""},
		{"exit 0", &progress{inputLag: "x"}, inconclusive},
		{"exit 1", &progress{}, inconclusive},
	} {
		r := newCommandRun(t)
		r.checkCommand, r.result = row.command, newResult(r.found)
		if err := r.applyCheck(row.progress); (err != nil) != (row.want == "") || err == nil && r.result.Verdict != row.want {
			t.Errorf("%s with %+v: got %s and error %v, want %q", row.command, row.progress, r.result.Verdict, err, row.want)
		}
	}
}

func TestAnOutputCommandIsLimited(t *testing.T) {
	r := newCommandRun(t)
	r.outputCommand = "cat /dev/zero"
	if _, err := r.listOutputs(); err == nil || !strings.Contains(err.Error(), "more than 64 MiB") {
		t.Errorf("endless output: got error %v", err)
	}
	r.outputCommand = "seq 1000001"
	if err := r.checkNoOutputs(); err != errLongListing {
		t.Errorf("many short lines: got error %v", err)
	}
	r.outputCommand, r.timeout = "tail -f /dev/null | cat", 50*time.Millisecond
	if _, err := r.listOutputs(); err == nil || !strings.Contains(err.Error(), "has not finished within") {
		t.Errorf("a command that hangs: got error %v", err)
	}
}

func TestAQuotedArgumentSurvivesTheShell(t *testing.T) {
	for _, word := range []string{"", "~", "~/a", "a~", "a b", "it's", "$HOME", "*", "#", "a\nb", "é"} {
		got, err := shell.Command(t.Context(), "printf '<%s>' a "+cli.ShellQuoteIfNeeded(word)).Output()
		if want := "<a><" + word + ">"; string(got) != want {
			t.Errorf("got %q and error %v, want %q", got, err, want)
		}
	}
}

func TestNoChildSurvivesSIGKILL(t *testing.T) {
	t.Parallel()
	listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	program, _ := os.Executable()
	chaos := exec.CommandContext(t.Context(), program, "service", "chaos", "parent", listener.Addr().String())
	chaos.Env = append(os.Environ(), "TMPDIR="+t.TempDir())
	if err := chaos.Start(); err != nil {
		t.Fatal(err)
	}
	_ = listener.SetDeadline(time.Now().Add(time.Minute))
	child, err := listener.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer child.Close() // ends a child that has survived
	_ = chaos.Process.Kill()
	_ = chaos.Wait()
	_ = child.SetDeadline(time.Now().Add(30 * time.Second))
	if _, err := child.Read(make([]byte, 1)); os.IsTimeout(err) {
		t.Error("the program's child is still running")
	}
}
