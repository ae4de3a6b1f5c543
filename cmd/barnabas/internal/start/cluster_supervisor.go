package main

import (
	"fmt"
	"runtime/debug"
	"sync"
)

// crew runs the brokers of one process, each on a goroutine of its own. It goes on while a majority of them does: without one nobody can
// decide who leads what.
type crew struct {
	sites []site
	log   *logbook
	serve func(site, <-chan struct{}) error
	// ready is called once, when every broker is ready or has failed.
	ready func([]started) error

	news     chan news
	running  []bool
	started  []*started // nil: not ready
	failures int
	told     bool  // ready was called
	stopping bool  // no broker is to go on
	reason   error // why this process could not do all that it should
}

// news is that a broker is ready, or that it has ended.
type news struct {
	broker  int
	started *started
	err     error
	panic   any
}

// run returns when all brokers have ended: because stopped was closed (nil, if none had failed before), or because too few were left.
func (c *crew) run(stopped <-chan struct{}) error {
	c.news = make(chan news, 2*len(c.sites)) // nobody waits to tell something
	c.running, c.started = make([]bool, len(c.sites)), make([]*started, len(c.sites))
	stop := make(chan struct{})
	for i := range c.sites {
		c.running[i] = true
		go c.work(i, stop)
	}
	halt := sync.OnceFunc(func() { close(stop) })
	for left := len(c.sites); left > 0; {
		select {
		case <-stopped:
			stopped, c.stopping = nil, true
		case n := <-c.news:
			if n.started == nil {
				left--
			}
			c.note(n)
		}
		if c.stopping {
			halt()
		}
	}
	return c.reason
}

// work runs one broker until it ends.
func (c *crew) work(i int, stop <-chan struct{}) {
	s := c.sites[i]
	s.say = func(line string) { c.log.happened(fmt.Sprintf("broker %d: %s", i+1, line)) }
	s.ready = func(now started) error {
		c.news <- news{broker: i, started: &now}
		return nil
	}
	ended := news{broker: i}
	defer func() {
		if cause := recover(); cause != nil {
			ended.panic = fmt.Sprintf("broker %d: %v\n%s", i+1, cause, debug.Stack())
		}
		c.news <- ended
	}()
	ended.err = c.serve(s, stop)
	for _, r := range s.cluster.reserved {
		r.Close()
	}
}

func (c *crew) note(n news) {
	switch {
	case n.panic != nil:
		panic(n.panic) // a broken assertion ends the process, as it does with one broker
	case n.started != nil:
		c.started[n.broker] = n.started
	default:
		c.running[n.broker], c.started[n.broker] = false, nil
		if n.err != nil {
			c.failed(n.broker, explain(n.err, c.sites[n.broker].settings))
		}
	}
	c.tellWhenReady()
}

// failed has the others go on, if there are enough.
func (c *crew) failed(broker int, err error) {
	c.failures++
	if c.reason == nil || !c.stopping {
		c.reason = fmt.Errorf("broker %d has failed: %w", broker+1, err)
	}
	switch {
	case c.stopping:
	case 2*c.failures < len(c.sites):
		c.log.warn(fmt.Sprintf("broker %d has failed, and the others go on; it comes back when this process is started again: %v", broker+1, err))
	default:
		c.stopping = true
	}
}

func (c *crew) tellWhenReady() {
	var all []started
	for i, running := range c.running {
		switch {
		case running && c.started[i] == nil:
			return
		case running:
			all = append(all, *c.started[i])
		}
	}
	if c.told || c.stopping || len(all) == 0 {
		return
	}
	c.told = true
	if err := c.ready(all); err != nil {
		c.reason, c.stopping = err, true
	}
}
