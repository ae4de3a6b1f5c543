package simstore

import (
	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/sim/kernel"
)

// Client returns the env.Store of the node's current process, which is that of the given broker.
func (s *Store) Client(node *kernel.Node, broker int32) env.Store {
	return &client{store: s, node: node, loop: node.Loop(), incarnation: node.Incarnation(), broker: broker}
}

// client implements env.Store for one process.
type client struct {
	store       *Store
	node        *kernel.Node
	loop        *task.Loop
	incarnation int
	broker      int32
}

func (c *client) isAlive() bool { return c.node.Incarnation() == c.incarnation }

// Put implements env.Store.
func (c *client) Put(name string, p []byte) *task.Pending[task.Done] {
	return send(c, &Request{Op: OpPut, Name: name, Bytes: p}, func(*Request) task.Done { return task.Done{} })
}

// Get implements env.Store. There is no cache, so the mode has no effect.
func (c *client) Get(name string, offset int64, p []byte, _ env.GetMode) *task.Pending[int] {
	return send(c, &Request{Op: OpGet, Name: name, Offset: offset, Bytes: p}, func(r *Request) int { return copy(p, r.content) })
}

// List implements env.Store.
func (c *client) List(prefix, after string, limit int) *task.Pending[env.Listing] {
	return send(c, &Request{Op: OpList, Name: prefix, after: after, limit: limit}, func(r *Request) env.Listing { return r.listing })
}

// Delete implements env.Store.
func (c *client) Delete(name string) *task.Pending[task.Done] {
	return send(c, &Request{Op: OpDelete, Name: name}, func(*Request) task.Done { return task.Done{} })
}

// send sends a request, unless its process is being killed. result is called when the response
// arrives.
func send[T any](c *client, r *Request, result func(*Request) T) *task.Pending[T] {
	pending := task.NewPending[T](c.loop)
	if c.isAlive() {
		r.client, r.Broker, r.complete = c, c.broker, func() { pending.Complete(result(r), r.err) }
		r.begin()
	}
	return pending
}
