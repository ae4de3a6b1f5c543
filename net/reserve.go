package net

import (
	"context"
	"errors"
	"fmt"
	stdnet "net"
	"strconv"

	"barnabas/core/env"
)

// Reserved is an address that is bound before the network that will listen there exists. The brokers of one process need that: each of
// them has to know the ports of the others before it starts. Connections that come early wait in the kernel.
type Reserved struct {
	address string
	sockets []*stdnet.TCPListener
}

// Address returns the address, with the port that was found. A network that was given the reservation takes the sockets over when it
// listens at exactly this address.
func (r *Reserved) Address() string { return r.address }

// Close gives the address up. Call it when the network has ended, or if there never was one.
func (r *Reserved) Close() {
	for _, s := range r.sockets {
		_ = s.Close()
	}
}

// maxAdjacentPortAttempts is how often adjacent free ports are looked for. On a busy machine the next port is often taken.
const maxAdjacentPortAttempts = 64

// Reserve binds the address and those with the next ports, count in all. With port 0 it looks for free ones. Errors: ErrAddressInUse,
// and what else keeps a listener from an address.
func Reserve(address string, count int) ([]*Reserved, error) {
	hostname, port, err := stdnet.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	first, err := strconv.Atoi(port)
	if err != nil || first+count-1 > maxPort {
		return nil, fmt.Errorf("%s: there are no %d ports from %s on", address, count, port)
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

// reservedSockets returns the sockets that were bound for the address, or nil.
func (n *Network) reservedSockets(address string) []*stdnet.TCPListener {
	for _, r := range n.options.Reserved {
		if r.address == address {
			return r.sockets
		}
	}
	return nil
}
