package brokertest

import (
	"context"
	"errors"
	"fmt"
	"time"

	"barnabas/net/server"
)

// life is one run of a broker, from a start to the end.
type life struct {
	stopped chan struct{}   // closed: stop cleanly
	alive   context.Context // ends with the run
	err     error           // what the run returned, when it has ended
}

// begin runs a broker, and returns its address when it takes records.
func begin(options server.Options) (*life, string, error) {
	alive, end := context.WithCancel(context.Background())
	l := &life{alive: alive, stopped: make(chan struct{})}
	ready := make(chan string, 1)
	options.Ready = func(s server.Started) error {
		ready <- s.Addresses[0]
		return nil
	}
	s := server.New(options)
	go func() {
		defer end()
		l.err = s.Run(l.stopped)
	}()
	select {
	case address := <-ready:
		return l, address, nil
	case <-alive.Done():
		return nil, "", l.err
	case <-time.After(patience):
		return nil, "", errors.Join(fmt.Errorf("it is not ready after %v", patience), options.Machine.Kill())
	}
}

func (l *life) stop() error {
	close(l.stopped)
	return l.wait()
}

func (l *life) wait() error {
	select {
	case <-l.alive.Done():
		return l.err
	case <-time.After(patience):
		return fmt.Errorf("it has not ended after %v", patience)
	}
}
