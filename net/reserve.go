package net

import (
	"context"
	"errors"
	"fmt"
	stdnet "net"
	"strconv"

	"barnabas/core/env"
)

// Reserved is an address that is bound before its network exists. Brokers in one process need that,
// because each must know the others' ports before it starts. Early connections wait in the kernel's
// backlog.
type Reserved struct {
	address string
	sockets []*stdnet.TCPListener
}

// Address returns the address with the actual port. A network with this reservation adopts the
// sockets when it listens at exactly that address.
func (r *Reserved) Address() string { return r.address }

// Close releases the address. Call it after the network has shut down, or if none was started.
func (r *Reserved) Close() {
	for _, s := range r.sockets {
		_ = s.Close()
	}
}

// maxAdjacentPortAttempts bounds the search for consecutive free ports. On a busy machine the next
// port is often in use.
const maxAdjacentPortAttempts = 64

// Reserve binds count consecutive ports, starting at the address. With port 0 it searches for free
// ones. Errors: env.ErrAddressInUse and other bind errors.
func Reserve(address string, count int) ([]*Reserved, error) {
	hostname, port, err := stdnet.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	first, err := strconv.Atoi(port)
	if err != nil || first+count-1 > maxPort {
		return nil, fmt.Errorf("%s: no range of %d ports starts at %s", address, count, port)
	}
	for try := 1; ; try++ {
		all, err := reserveFrom(hostname, first, count)
		if err == nil || first != 0 || !errors.Is(err, env.ErrAddressInUse) || try == maxAdjacentPortAttempts {
			return all, err
		}
	}
}

const maxPort = 1<<16 - 1

func reserveFrom(hostname string, port, count int) (all []*Reserved, err error) {
	for range count {
		l := &listener{network: &Network{context: context.Background()}, done: make(chan struct{})}
		if port > maxPort {
			err = fmt.Errorf("%w: there is no port above %d", env.ErrAddressInUse, maxPort)
		} else {
			err = l.openSockets(stdnet.JoinHostPort(hostname, strconv.Itoa(port)))
		}
		if err != nil {
			for _, r := range all {
				r.Close()
			}
			return nil, err
		}
		all = append(all, &Reserved{address: l.address, sockets: l.sockets})
		port = l.sockets[0].Addr().(*stdnet.TCPAddr).Port + 1
	}
	return all, nil
}

// reservedSockets returns the reserved sockets for the address, or nil.
func (n *Network) reservedSockets(address string) []*stdnet.TCPListener {
	for _, r := range n.options.Reserved {
		if r.address == address {
			return r.sockets
		}
	}
	return nil
}
