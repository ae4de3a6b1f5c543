package brokertest

import (
	"context"
	"errors"
	"fmt"
	"time"

	"barnabas/net/server"
)

// process is one run of a broker, from a start to the end.
type process struct {
	stopRequested chan struct{}   // closed: stop cleanly
	alive         context.Context // ends with the run
	err           error           // what the run returned, when it has ended
}

// startProcess runs a broker, and returns its address when it takes records.
func startProcess(options server.Options) (*process, string, error) {
	alive, end := context.WithCancel(context.Background())
	l := &process{alive: alive, stopRequested: make(chan struct{})}
	ready := make(chan string, 1)
	options.Ready = func(s server.Started) error {
		ready <- s.Addresses[0]
		return nil
	}
	s := server.New(options)
	go func() {
		defer end()
		l.err = s.Run(l.stopRequested)
	}()
	select {
	case address := <-ready:
		return l, address, nil
	case <-alive.Done():
		return nil, "", l.err
	case <-time.After(startStopTimeout):
		return nil, "", errors.Join(fmt.Errorf("it is not ready after %v", startStopTimeout), options.Machine.Kill())
	}
}

func (l *process) stop() error {
	close(l.stopRequested)
	return l.wait()
}

func (l *process) wait() error {
	select {
	case <-l.alive.Done():
		return l.err
	case <-time.After(startStopTimeout):
		return fmt.Errorf("it has not ended after %v", startStopTimeout)
	}
}
