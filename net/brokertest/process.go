package brokertest

import (
	"context"
	"errors"
	"fmt"
	"time"

	"barnabas/net/server"
)

// process is one incarnation of a broker.
type process struct {
	stopRequested chan struct{}   // closed to request a graceful shutdown
	alive         context.Context // canceled when the broker exits
	err           error           // the result of Run, valid once it has exited
}

// startProcess starts a broker and returns its address once it is ready.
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
		return nil, "", errors.Join(fmt.Errorf("not ready after %v", startStopTimeout), options.Machine.Kill())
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
		return fmt.Errorf("still running after %v", startStopTimeout)
	}
}
