package clustertest

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net"

	"barnabas/sim/simworld"
)

// In real time, each host has a loopback listener for each broker, whose connections are relayed to
// the simulated network. So the port that a client dials says which process it belongs to. To keep
// clients on their own ports, brokers advertise placeholders, which each host replaces in responses.

const loopback = "127.0.0.1"

// maxRealTimeBrokers keeps placeholderHost as long as loopback.
const maxRealTimeBrokers = 99

func placeholderHost(id int) string { return fmt.Sprintf("relay--%02d", id) }

// endpoint is the encoding of a broker's placeholder, and of the address that replaces it. Every
// response encodes an endpoint as a host and then a port, so none needs to be decoded.
type endpoint struct{ placeholder, actual []byte }

func encodeEndpoint(host string, port int) []byte {
	return binary.BigEndian.AppendUint32([]byte(host), uint32(port))
}

func replaceEndpoints(response []byte, endpoints []endpoint) {
	for _, e := range endpoints {
		for at := bytes.Index(response, e.placeholder); at >= 0; at = bytes.Index(response, e.placeholder) {
			copy(response[at:], e.actual)
		}
	}
}

// listen opens the host's listeners.
func (c *Cluster) listen(h *clientHost) {
	for at, b := range c.brokers {
		listener, err := net.Listen("tcp4", loopback+":0")
		if err != nil {
			c.t.Errorf("clustertest: %v", err)
			break
		}
		h.listeners, h.addresses[at] = append(h.listeners, listener), listener.Addr().String()
		h.endpoints = append(h.endpoints, endpoint{
			encodeEndpoint(b.advertisedHost(), simworld.BrokerPort), encodeEndpoint(loopback, listener.Addr().(*net.TCPAddr).Port),
		})
	}
	for _, listener := range h.listeners {
		go func() {
			for socket, err := listener.Accept(); err == nil; socket, err = listener.Accept() {
				go c.relay(h, socket)
			}
		}()
	}
}

func (h *clientHost) closeListeners() {
	for _, listener := range h.listeners {
		_ = listener.Close()
	}
}

// relay copies between a socket and its broker until either side or the host ends.
func (c *Cluster) relay(h *clientHost, socket net.Conn) {
	defer socket.Close()
	broker, err := c.dial(context.Background(), h, socket.LocalAddr().String())
	if err != nil {
		_ = socket.(*net.TCPConn).SetLinger(0) // a reset comes closest to a refused connection
		return
	}
	defer broker.Close()
	ended := make(chan struct{}, 1)
	for _, ends := range [][2]net.Conn{{socket, broker}, {broker, socket}} {
		go func() {
			_, _ = io.Copy(ends[0], ends[1])
			signal(ended)
		}()
	}
	select {
	case <-ended:
	case <-broker.(*conn).host.killed: // not h while the cluster is draining
	case <-c.driver.done:
	}
}
