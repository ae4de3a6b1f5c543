package harness

import (
	"bufio"
	"fmt"
	"io"
	"math"
	"os"
	"regexp"
	"strings"
	"time"
)

var (
	errorLevel = regexp.MustCompile(`^\S+ ERROR |"level":"ERROR"`)
	// toleratedErrors follow from brokers that are killed together, an object store that is down,
	// metadata that lags the store for two task intervals, and an exit, which is checked separately.
	toleratedErrors = regexp.MustCompile(`\b(controller\.awaiting_logs|tier\.(read_error|writer_conflict)|process\.failed)\b`)

	// alarmingText also covers lines without a level: the runtime's, and those of older releases.
	alarmingText = regexp.MustCompile(`\b(DAMAGED|LOST|MISSING|STRAY|CUT|NO COPY|SIGSEGV|SIGBUS)\b|` +
		`(?i:panic|fatal error|data loss|corrupt|is damaged|below its high watermark|` +
		`rejecting fetched batches|can't be replayed|is passed over|cannot replay offset|skipping a record)`)
	// eventSuffix matches the event name and the attributes that follow the text of a line.
	eventSuffix = regexp.MustCompile(` \[[a-z]+\.[a-z_]+( .*)?\]$`)
)

// IsAlarming reports whether a line of a broker's log has the level ERROR, or tells of data loss,
// corruption or a bug. No kill, pause or network partition justifies such a line.
func IsAlarming(line string) bool {
	return errorLevel.MatchString(line) && !toleratedErrors.MatchString(line) ||
		alarmingText.MatchString(eventSuffix.ReplaceAllString(line, ""))
}

// Log returns what the process has logged so far.
func (p *Process) Log() string {
	text, err := os.ReadFile(p.options.LogFile)
	if err != nil {
		return err.Error()
	}
	return string(text[p.logStart:])
}

// LogTail returns the last lines of the log file, for the report of a failure.
func (o Options) LogTail() string {
	text, _ := os.ReadFile(o.LogFile) // absent if no process was started
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	return strings.Join(lines[max(0, len(lines)-40):], "\n")
}

// checkLog follows the log until the process has exited, and returns the last line.
func (p *Process) checkLog(log *os.File, exited <-chan struct{}) (last string) {
	lines := bufio.NewReader(io.NewSectionReader(log, p.logStart, math.MaxInt64))
	for line, hasExited := "", false; ; {
		more, err := lines.ReadString('\n')
		if line += more; line != "" && (err == nil || hasExited) {
			last, line = strings.TrimSpace(line), ""
			if o := p.options; IsAlarming(last) && (o.Expects == nil || !o.Expects(last)) {
				o.Fail(fmt.Errorf("%s logged: %.500q", o.Name, last))
			}
		}
		if err == nil {
			continue
		}
		if hasExited {
			return last
		}
		select {
		case <-exited:
			hasExited = true
		case <-time.After(100 * time.Millisecond):
		}
	}
}
