//go:build e2e

package e2e

import (
	"context"
	"net"
	"sync"
	"syscall"
)

// network carries the clients' connections to the broker. It is disconnected just before each power
// cut, so every acknowledgement that a client received was sent while the disk still had power.
type network struct {
	mutex sync.RWMutex
	down  bool
	conns map[*networkConn]bool
}

// dial connects a client.
func (l *network) dial(ctx context.Context, network, host string) (net.Conn, error) {
	var dialer net.Dialer
	conn, err := dialer.DialContext(ctx, network, host)
	if err != nil {
		return nil, err
	}
	end := &networkConn{Conn: conn, network: l}
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if l.down {
		conn.Close()
		return nil, &net.OpError{Op: "dial", Net: network, Err: syscall.ECONNREFUSED}
	}
	if l.conns == nil {
		l.conns = make(map[*networkConn]bool)
	}
	l.conns[end] = true
	return end, nil
}

// disconnect immediately stops all delivery to clients. It returns a function that closes the
// connections, which is slower.
func (l *network) disconnect() (closeAll func()) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	l.down = true
	ends := l.conns
	l.conns = nil
	return func() {
		for end := range ends {
			end.Conn.Close()
		}
	}
}

func (l *network) reconnect() {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	l.down = false
}

// networkConn is the client's end of a connection.
type networkConn struct {
	net.Conn
	network *network
}

// Read fails once the network has been disconnected.
func (e *networkConn) Read(p []byte) (int, error) {
	n, err := e.Conn.Read(p)
	e.network.mutex.RLock()
	defer e.network.mutex.RUnlock()
	if e.network.conns[e] {
		return n, err
	}
	return 0, &net.OpError{Op: "read", Err: syscall.ECONNRESET}
}

// Close closes the connection and unregisters it.
func (e *networkConn) Close() error {
	e.network.mutex.Lock()
	delete(e.network.conns, e)
	e.network.mutex.Unlock()
	return e.Conn.Close()
}
