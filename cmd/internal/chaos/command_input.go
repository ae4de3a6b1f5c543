package chaos

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// commandInput passes inputs to --input-command, one at a time.
type commandInput struct {
	run         *seedRun
	calls       []inputCall
	lastFailure error

	// Until this time a failure is followed by a pause, so that a restart does not use up the inputs.
	patientUntil time.Time
}

// inputCall is an input and its outcome. An input that was not accepted may still have taken effect.
type inputCall struct {
	record     *kgo.Record
	at         time.Time // of its start
	isAccepted bool
}

// send returns an error only if the command could not be run to its end.
func (c *commandInput) send(record *kgo.Record) error {
	start := time.Now()
	isAccepted, err := c.call(record)
	c.calls = append(c.calls, inputCall{record, start, isAccepted})
	if !isAccepted && time.Now().Before(c.patientUntil) {
		sleep(c.run.ctx, warmUpInterval)
	}
	return err
}

func (c *commandInput) call(record *kgo.Record) (isAccepted bool, err error) {
	id, _ := c.run.inputID.id(record)
	err = c.run.runShell(shellCall{
		flag: "input-command", command: c.run.inputCommand, stdin: slices.Concat(record.Value, []byte("\n")),
		environ: []string{"BARNABAS_ID=" + id, "BARNABAS_KEY=" + string(record.Key)},
	})
	if _, hasFailed := errors.AsType[*exitError](err); hasFailed {
		c.lastFailure = err
		return false, nil
	}
	return err == nil, err
}

func (c *commandInput) addTo(found *snapshot) {
	for n, call := range c.calls {
		id, _ := c.run.inputID.id(call.record)
		at := position{topicPartition{topic: inputCommandTopic}, int64(n + 1)}
		if call.isAccepted {
			found.addInput(id, call.record, at)
		} else {
			found.addUnconfirmed(id, call.record, at)
		}
	}
}

// describeFailures says how much of the input a verdict does not cover, or returns "".
func (c *commandInput) describeFailures(found *snapshot) string {
	if found.unconfirmed.count == 0 {
		return ""
	}
	return fmt.Sprintf("%d of %d inputs were not accepted, and need no output; most recently, %v",
		found.unconfirmed.count, len(c.calls), c.lastFailure)
}
