package blackbox

import (
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"barnabas/core/api"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// populatedRequest returns a request with every field set that the version supports: lists have one
// element, and strings are "t".
func populatedRequest(t *testing.T, key, version int16) protocol.Message {
	t.Helper()
	m := protocol.NewRequest(key)
	fits := func() bool {
		return protocol.EncodeRequest(protocol.NewWriter(nil), protocol.RequestHeader{RequestApiVersion: version}, m) == nil
	}
	if !fits() {
		t.Fatalf("a default request with key %d cannot be encoded in version %d", key, version)
	}
	populate(reflect.ValueOf(m).Elem(), fits)
	return m
}

// populate sets the fields of v as far as the request still encodes.
func populate(v reflect.Value, fits func() bool) {
	switch v.Interface().(type) {
	case protocol.Records:
		return // missing records are the more interesting case
	case protocol.NullString:
		trySet(v, reflect.ValueOf(protocol.String("t")), fits)
		return
	case protocol.UUID:
		trySet(v, reflect.ValueOf(protocol.UUID{1}), fits)
		return
	}
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			populate(v.Field(i), fits)
		}
	case reflect.String:
		trySet(v, reflect.ValueOf("t").Convert(v.Type()), fits)
	case reflect.Bool:
		trySet(v, reflect.ValueOf(true), fits)
	case reflect.Slice:
		one := reflect.MakeSlice(v.Type(), 1, 1)
		if d, ok := one.Index(0).Addr().Interface().(interface{ Default() }); ok {
			d.Default()
		}
		if trySet(v, one, fits) {
			populate(v.Index(0), fits)
		}
	default: // numbers keep Kafka's defaults
	}
}

func trySet(v, value reflect.Value, fits func() bool) bool {
	old := reflect.ValueOf(v.Interface())
	if v.Set(value); fits() {
		return true
	}
	if !old.IsValid() {
		old = reflect.Zero(v.Type())
	}
	v.Set(old)
	return false
}

// sendEveryRequest sends every request in every version, both empty and populated, to a port of a
// node, each on its own connection. It waits until each has a response or its connection is closed.
func (c *cluster) sendEveryRequest(to *node, port int, isServed func(key int16) bool) {
	c.t.Helper()
	left := 0
	for described := range protocol.APIs {
		for version := described.Min; version <= described.Max; version++ {
			for _, m := range []protocol.Message{protocol.NewRequest(described.Key), populatedRequest(c.t, described.Key, version)} {
				if p, ok := m.(*protocol.ProduceRequest); ok {
					p.Acks = -1
				}
				p := wire.NewPeer(c.env, fmt.Sprintf("%s:%d", c.Network.HostOf(to.machine.Node), port), "client", 1<<20, nil)
				left++
				c.client.Do(func() {
					p.Send(m, version, 50*time.Second).Then(func(_ *wire.Reply, err error) {
						if left--; err != nil && isServed(described.Key) {
							c.t.Errorf("%s version %d at port %d: %v", described.Name, version, port, err)
						}
						p.Close()
					})
				})
			}
		}
	}
	c.wait("all responses", func() bool { return left == 0 })
}

// No request in any version crashes a node, and every supported request gets a response. This holds
// on the client and controller listeners, with and without an active controller.
func TestEveryRequestGetsAResponseInEveryVersion(t *testing.T) {
	served := map[int16]bool{}
	for _, row := range api.Table() {
		served[row.Key] = true
	}
	send := func(c *cluster, to *node, what string) {
		c.sendEveryRequest(to, 9092, func(key int16) bool { return served[key] })
		c.sendEveryRequest(to, 9093, func(int16) bool { return false })
		if to.broker == nil || !to.machine.Node.Alive() || len(to.failures) > 0 {
			t.Fatalf("%s: the node exited: %q", what, to.failures)
		}
		if n := to.broker.EncodeErrors(); n > 0 {
			t.Errorf("%s: %d responses could not be encoded:\n%s", what, n, strings.Join(to.logs, "\n"))
		}
	}
	alone := newCluster(t, 1, 1)
	alone.awaitAllReady()
	send(alone, alone.nodes[0], "a single broker")
	c := newCluster(t, 1, 3)
	c.awaitAllReady()
	for _, n := range c.nodes {
		send(c, n, "one of three")
	}
	c.nodes[1].crash(true)
	c.nodes[2].crash(true)
	send(c, c.nodes[0], "a broker whose controller has just died")
	c.advance(20 * time.Second)
	send(c, c.nodes[0], "a broker without a controller")
}
