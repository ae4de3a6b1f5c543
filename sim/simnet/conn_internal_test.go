package simnet

import (
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/sim/kernel"
)

type discardHandler struct{}

func (discardHandler) OnFrame(f *env.Frame) { f.Release() }
func (discardHandler) OnClose(error)        {}

func (discardHandler) OnMemoryPressure() {}

// Closed connections must not leak state.
func TestEndedConnectionsAreForgotten(t *testing.T) {
	k := kernel.New(env.NewRandom(1, 2))
	n := New(k)
	node := k.Add()
	node.EndOfStep = func() { n.Flush(node) }
	node.Start()
	network := n.Endpoint(node)
	options := env.ConnOptions{FrameBytesMax: 100, FramesHeldMax: 1}
	network.Listen("any:9", options, func(env.Conn) env.ConnHandler { return discardHandler{} })
	k.Run(k.Now().Add(time.Second))
	ended := 0
	for range 20 {
		network.Dial("n0:9", options, discardHandler{}).Then(func(c env.Conn, err error) {
			if err != nil {
				t.Error(err)
				return
			}
			c.Close()
			ended++
		})
		k.Run(k.Now().Add(time.Second))
	}
	if left := len(n.hosts[0].conns); ended != 20 || left != 0 {
		t.Errorf("%d connections closed and %d ends remain, want 20 and 0", ended, left)
	}
}

func TestHostsWithTheSameKeyGetDifferentConnectionIDs(t *testing.T) {
	k := kernel.New(env.NewRandom(1, 2))
	n, ids := New(k), map[uint64]bool{}
	options := env.ConnOptions{FrameBytesMax: 100, FramesHeldMax: 1}
	for range 2 {
		node := k.Add()
		node.Key, node.EndOfStep = 7, func() { n.Flush(node) }
		node.Start()
		network := n.Endpoint(node)
		network.Listen("any:9", options, func(c env.Conn) env.ConnHandler {
			ids[c.ID()] = true
			return discardHandler{}
		})
		k.Run(k.Now().Add(time.Second))
		network.Dial("n0:9", options, discardHandler{})
		k.Run(k.Now().Add(time.Second))
	}
	if len(ids) != 2 {
		t.Errorf("connection IDs: got %v, want two", ids)
	}
}
