package start

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"barnabas/cmd/internal/cli"
	"barnabas/core/event"
)

func TestStalledLogDropsOldestLinesAndDeliversLast(t *testing.T) {
	const lines, lineBytes = 2 * logQueueBytes / 1000, 1000
	p, log := newTestProgram(), make(chan []byte)
	reader, writer := io.Pipe()
	var dropped int64
	p.Stderr = writer
	p.Serve = func(s BrokerSpec, _ <-chan struct{}) error {
		for i := range lines {
			event.BrokerDiscovering.Logf(s.Log, "%s", fmt.Sprintf("%*d.", lineBytes, i))
		}
		dropped = s.logQueue.droppedLines()
		go func() {
			text, _ := io.ReadAll(reader)
			log <- text
		}()
		return errors.New("the disk is gone")
	}
	code := p.Run([]string{"start", "--data", t.TempDir()})
	writer.Close()
	text := string(<-log)
	if code != cli.ExitFailure || dropped < lines/2 {
		t.Errorf("got exit code %d and %d dropped lines, want 1 and at least %d", code, dropped, lines/2)
	}
	for _, want := range []string{"[process.log_lines_dropped count=", fmt.Sprintf(" %d. [", lines-1), "the disk is gone"} {
		if !strings.Contains(text, want) {
			t.Errorf("the log lacks %q", want)
		}
	}
}

func TestLogQueueAccountsForEveryLine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reader, writer := io.Pipe()
		q := &logQueue{out: writer, reportGap: func(lines int64) { fmt.Fprintf(writer, "gap of %d\n", lines) }}
		for i := range 6 {
			fmt.Fprintf(q, "%*d\n", logQueueBytes/8, i)
			synctest.Wait()
		}
		fmt.Fprintln(q, strings.Repeat(" ", logQueueBytes*2/3), "last")
		q.flushBeforeExit() // returns although nothing reads
		go func() {
			q.flush(time.Hour)
			writer.Close()
		}()
		text, _ := io.ReadAll(reader)
		if got, want := strings.Join(strings.Fields(string(text)), " "), "0 gap of 3 4 5 last"; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
		fmt.Fprintln(q, "after the pipe is closed")
		synctest.Wait()
		if got := q.droppedLines(); got != 4 {
			t.Errorf("dropped lines: got %d, want 4", got)
		}
	})
}
