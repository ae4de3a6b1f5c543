package start

import (
	"fmt"
	"runtime/debug"
	"sync"

	"barnabas/core/event"
)

// supervisor runs the brokers of an in-process cluster, each on its own goroutine. It stops them
// all once no majority is left, because the controller quorum then cannot elect leaders.
type supervisor struct {
	specs []BrokerSpec
	log   *logger
	serve func(BrokerSpec, <-chan struct{}) error
	// ready is called once, when every broker is ready or has failed.
	ready func([]BrokerInfo) error

	events    chan brokerEvent
	running   []bool
	started   []*BrokerInfo // nil until the broker is ready
	failures  int
	announced bool  // ready has been called
	stopping  bool  // all brokers are to stop
	err       error // the failure that run returns
}

// brokerEvent reports that a broker is ready (info is set) or has exited.
type brokerEvent struct {
	broker int
	info   *BrokerInfo
	err    error
	panic  any
}

// run returns when all brokers have exited, because stopped was closed or the majority was lost. It
// returns nil if none failed.
func (c *supervisor) run(stopped <-chan struct{}) error {
	c.events = make(chan brokerEvent, 2*len(c.specs)) // large enough that a send never blocks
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

// runBroker runs broker i and reports its exit.
func (c *supervisor) runBroker(i int, stop <-chan struct{}) {
	s := c.specs[i]
	s.Log = event.Handler(func(entry event.Entry) {
		entry.Text = fmt.Sprintf("broker %d: %s", i+1, entry.Text)
		c.log.events(entry.Add("node", i+1))
	})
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
		panic(n.panic) // a failed assertion ends the process, as with a single broker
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

// handleFailure records a broker's failure, and stops the others unless they are still a majority.
func (c *supervisor) handleFailure(broker int, err error) {
	c.failures++
	if c.err == nil || !c.stopping {
		c.err = fmt.Errorf("broker %d has failed: %w", broker+1, err)
	}
	switch {
	case c.stopping:
	case 2*c.failures < len(c.specs):
		event.ProcessBrokerFailed.Logf(c.log.events,
			"broker %d has failed; the others continue, and it returns when this process is restarted: %v", broker+1, err)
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
