package clustertest_test

import (
	"bufio"
	"context"
	"io"
	"os/exec"
	"testing"
	"time"

	"barnabas/sim/clustertest"
)

// The wrapper exits on SIGTERM, and the service only well after that.
func TestAStopWaitsForTheChildrenOfAWrapper(t *testing.T) {
	const service = `trap 'sleep 0.5; echo stopped; exit' TERM; echo started; while :; do sleep 0.05; done`
	_, err := clustertest.Run(t.Context(), clustertest.RunOptions{Brokers: 1}, func(c *clustertest.Cluster) error {
		output, input := io.Pipe()
		lines := make(chan string, 2)
		go func() {
			defer close(lines)
			for scanner := bufio.NewScanner(output); scanner.Scan(); {
				lines <- scanner.Text()
			}
		}()
		instance := c.Start("service", func(_ context.Context, p *clustertest.Process) error {
			defer input.Close()
			cmd := exec.Command("/bin/sh", "-c", `/bin/sh -c "$0"; exit`, service)
			cmd.Stdout, cmd.WaitDelay = input, time.Millisecond
			return p.Exec(cmd)
		})
		<-lines
		instance.Stop()
		if got := <-lines; got != "stopped" {
			t.Errorf("output of the shutdown: got %q, want %q", got, "stopped")
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestAnExitWithoutAStopDoesNotWaitForChildren(t *testing.T) {
	_, err := clustertest.Run(t.Context(), clustertest.RunOptions{Brokers: 1}, func(c *clustertest.Cluster) error {
		exits := make(chan error, 1)
		c.Start("service", func(ctx context.Context, p *clustertest.Process) error {
			cmd := exec.Command("/bin/sh", "-c", "sleep 600 & exit 3")
			cmd.Stdout, cmd.Stderr, cmd.WaitDelay = p.Output(), p.Output(), time.Millisecond
			exits <- p.Exec(cmd)
			<-ctx.Done()
			return nil
		})
		select {
		case err := <-exits:
			if err == nil || err.Error() != "exit status 3" {
				t.Errorf("got error %v, want exit status 3", err)
			}
		case <-time.After(time.Minute):
			t.Error("Exec has not returned")
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}
