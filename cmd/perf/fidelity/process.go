//go:build linux

package main

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"barnabas/cmd/internal/compare"
	"barnabas/fuzz/harness"
)

// clientProcess runs a program of the directory clients, whose arguments are
//
//	produce|consume RECORDS BYTES MICROSECONDS CONFIG=VALUE...
//
// RECORDS is the size of a send. The time is the length of a transaction, or the processing time of a
// record. A value begins with the index of its send, and the number of the send's records that follow.
//
// A producer reads "INDEX PARTITION", and writes "acked INDEX" or "failed INDEX". A member starts and
// stops with alternate lines, and writes "assigned PARTITION", "revoked PARTITION", "processed INDEX"
// and "stopped 0".
type clientProcess struct {
	*harness.Process
	stdin io.Writer
}

// commandVariables name the environment variables in which the script run passes the programs.
var commandVariables = map[string]string{"java": "FIDELITY_JAVA", "librdkafka": "FIDELITY_LIBRDKAFKA"}

// startClient calls onEvent for each line, with l.mu held.
func (l *load) startClient(mode string, length time.Duration, configs []string, onEvent func(event string, number int)) (*clientProcess, error) {
	variable := commandVariables[l.arm.Client]
	command := strings.Fields(os.Getenv(variable))
	if len(command) == 0 {
		return nil, fmt.Errorf("%s needs a command in $%s", l.arm.Client, variable)
	}
	spec := l.plan.Load
	command = append(command, mode, fmt.Sprint(spec.Records), fmt.Sprint(spec.RecordBytes), fmt.Sprint(length.Microseconds()))
	command = append(append(command, "bootstrap.servers="+strings.Join(l.addresses, ",")), configs...)
	if l.arm.Client == "java" {
		command = append(command, fmt.Sprint("request.timeout.ms=", spec.Timeout.Milliseconds()))
	}
	for _, config := range l.arm.Configs {
		if name, _, _ := strings.Cut(config, "="); compare.IsClientConfig(name) {
			command = append(command, config)
		}
	}
	cmd := exec.Command(command[0], command[1:]...)
	stdin, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	l.processes++
	name := fmt.Sprint("client-", l.processes)
	process, err := harness.Start(cmd, harness.Options{Name: name, LogFile: filepath.Join(l.dir, name+".log"), Fail: l.cancel})
	if err != nil {
		return nil, err
	}
	l.background.Go(func() { <-l.ctx.Done(); process.Kill() })
	l.background.Go(func() {
		for lines := bufio.NewScanner(stdout); lines.Scan(); {
			var event string
			var number int
			if _, err := fmt.Sscan(lines.Text(), &event, &number); err != nil {
				l.cancel(fmt.Errorf("%s wrote %q: %w", name, lines.Text(), err))
			}
			l.mu.Lock()
			onEvent(event, number)
			l.mu.Unlock()
		}
	})
	return &clientProcess{process, stdin}, nil
}

// startProducerProcess returns the function that sends.
func (l *load) startProducerProcess(number int) (sender, error) {
	var configs []string
	length := l.arm.Load.Transactions
	if length > 0 {
		configs = []string{fmt.Sprint("transactional.id=load-", number)}
	}
	p, err := l.startClient("produce", length, configs, func(event string, index int) { l.onFinished(index, event == "acked") })
	return func(index int, partition int32) { fmt.Fprintln(p.stdin, index, partition) }, err
}
