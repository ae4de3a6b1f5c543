package proctree

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"syscall"
	"testing"
	"time"
)

// TestMain makes the test binary a wrapper or its service. The service reports its signals, and exits
// once its stdin is closed.
func TestMain(m *testing.M) {
	switch role := os.Args[len(os.Args)-1]; role {
	case "group", "session":
		cmd := exec.Command(os.Args[0], "service")
		cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: role == "group", Setsid: role == "session"}
		cmd.Stdin, cmd.Stdout = os.Stdin, os.Stdout
		_ = cmd.Run()
	case "service":
		signals := make(chan os.Signal, 1)
		signal.Notify(signals, syscall.SIGTERM, syscall.SIGCONT)
		fmt.Println("started")
		go func() {
			for s := range signals {
				fmt.Println(s)
			}
		}()
		_, _ = io.Copy(io.Discard, os.Stdin)
	default:
		os.Exit(m.Run())
	}
}

// startWrapper returns a tree whose service is in another group or session. expect asserts the
// service's next line, which is "" after its exit.
func startWrapper(t *testing.T, role string) (tree *Tree, wrapper *exec.Cmd, expect func(line string)) {
	pipe := func() (r, w *os.File) {
		r, w, err := os.Pipe()
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { r.Close(); w.Close() })
		return r, w
	}
	stdin, _ := pipe()
	output, stdout := pipe()
	wrapper = exec.Command(os.Args[0], role)
	wrapper.Stdin, wrapper.Stdout = stdin, stdout
	tree, err := Start(wrapper)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { tree.Close(); _ = wrapper.Wait() })
	stdout.Close()
	_ = output.SetReadDeadline(time.Now().Add(30 * time.Second))
	lines := bufio.NewScanner(output)
	expect = func(want string) {
		t.Helper()
		if lines.Scan(); lines.Text() != want || lines.Err() != nil {
			t.Fatalf("output: got %q and error %v, want %q", lines.Text(), lines.Err(), want)
		}
	}
	expect("started")
	return tree, wrapper, expect
}

func TestSignalsReachOtherGroupsAndSessions(t *testing.T) {
	for _, role := range []string{"group", "session"} {
		t.Run(role, func(t *testing.T) {
			t.Parallel()
			tree, wrapper, expect := startWrapper(t, role)
			tree.SetPaused(true)
			tree.SetPaused(false)
			expect(syscall.SIGCONT.String())
			tree.Terminate()
			expect(syscall.SIGTERM.String())
			_ = wrapper.Wait()
			tree.Kill()
			expect("")
		})
	}
}

func TestTheReaperKillsOtherGroups(t *testing.T) {
	t.Parallel()
	tree, _, expect := startWrapper(t, "group")
	tree.toReaper.Close() // as the kernel does when this program is killed
	expect("")
}
