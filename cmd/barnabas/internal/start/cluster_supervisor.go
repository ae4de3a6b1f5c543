package start

import (
	"fmt"
	"runtime/debug"
	"sync"
)

// supervisor runs the brokers of one process, each on a goroutine of its own. It goes on while a majority of them does: without one nobody can
// decide who leads what.
type supervisor struct {
	specs []BrokerSpec
	log   *logger
	serve func(BrokerSpec, <-chan struct{}) error
	// ready is called once, when every broker is ready or has failed.
	ready func([]BrokerInfo) error

	events    chan brokerEvent
	running   []bool
	started   []*BrokerInfo // nil: not ready
	failures  int
	announced bool  // ready was called
	stopping  bool  // no broker is to go on
	err       error // why this process could not do all that it should
}

// brokerEvent is that a broker is ready, or that it has ended.
type brokerEvent struct {
	broker int
	info   *BrokerInfo
	err    error
	panic  any
}

// run returns when all brokers have ended: because stopped was closed (nil, if none had failed before), or because too few were left.
func (c *supervisor) run(stopped <-chan struct{}) error {
	c.events = make(chan brokerEvent, 2*len(c.specs)) // nobody waits to tell something
	c.running, c.started = make([]bool, len(c.specs)), make([]*BrokerInfo, len(c.specs))
	stop := make(chan struct{})
	for i := range c.specs {
		c.running[i] = true
		go c.runBroker(i, stop)
	}
	halt := sync.OnceFunc(func() { close(stop) })
	for left := len(c.specs); left > 0; {
		select {
		case <-stopped:
			stopped, c.stopping = nil, true
		case n := <-c.events:
			if n.info == nil {
				left--
			}
			c.handleEvent(n)
		}
		if c.stopping {
			halt()
		}
	}
	return c.err
}

// runBroker runs one broker until it ends.
func (c *supervisor) runBroker(i int, stop <-chan struct{}) {
	s := c.specs[i]
	s.Log = func(line string) { c.log.event(fmt.Sprintf("broker %d: %s", i+1, line)) }
	s.OnReady = func(now BrokerInfo) error {
		c.events <- brokerEvent{broker: i, info: &now}
		return nil
	}
	ended := brokerEvent{broker: i}
	defer func() {
		if cause := recover(); cause != nil {
			ended.panic = fmt.Sprintf("broker %d: %v\n%s", i+1, cause, debug.Stack())
		}
		c.events <- ended
	}()
	ended.err = c.serve(s, stop)
	for _, r := range s.cluster.reserved {
		r.Close()
	}
}

func (c *supervisor) handleEvent(n brokerEvent) {
	switch {
	case n.panic != nil:
		panic(n.panic) // a broken assertion ends the process, as it does with one broker
	case n.info != nil:
		c.started[n.broker] = n.info
	default:
		c.running[n.broker], c.started[n.broker] = false, nil
		if n.err != nil {
			c.handleFailure(n.broker, explainStartError(n.err, c.specs[n.broker].Settings))
		}
	}
	c.announceIfReady()
}

// handleFailure has the others go on, if there are enough.
func (c *supervisor) handleFailure(broker int, err error) {
	c.failures++
	if c.err == nil || !c.stopping {
		c.err = fmt.Errorf("broker %d has failed: %w", broker+1, err)
	}
	switch {
	case c.stopping:
	case 2*c.failures < len(c.specs):
		c.log.warn(fmt.Sprintf("broker %d has failed, and the others go on; it comes back when this process is started again: %v", broker+1, err))
	default:
		c.stopping = true
	}
}

func (c *supervisor) announceIfReady() {
	var all []BrokerInfo
	for i, running := range c.running {
		switch {
		case running && c.started[i] == nil:
			return
		case running:
			all = append(all, *c.started[i])
		}
	}
	if c.announced || c.stopping || len(all) == 0 {
		return
	}
	c.announced = true
	if err := c.ready(all); err != nil {
		c.err, c.stopping = err, true
	}
}
