package harness

import (
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
)

// The ports are below the ephemeral range, where an outgoing connection could take the port of a
// broker that is down, and below those that the shell scripts and the Compose file use.
const firstPort, portCount = 10_000, 9_000

// reservations keeps the UDP sockets of Ports from being garbage collected.
var reservations sync.Map

// Ports returns unused TCP ports on loopback. Until this process exits, no other call returns them,
// in this process or another: each is reserved by binding the UDP port of the same number.
func Ports(count int) (ports []int, err error) {
	for i, offset := 0, rand.N(portCount); i < portCount && len(ports) < count; i++ {
		port := firstPort + (offset+i)%portCount
		if err = reserve(fmt.Sprint("127.0.0.1:", port)); err == nil {
			ports = append(ports, port)
		}
	}
	if len(ports) < count {
		return nil, fmt.Errorf("no free port in %d to %d: %w", firstPort, firstPort+portCount-1, err)
	}
	return ports, nil
}

func reserve(address string) error {
	reservation, err := net.ListenPacket("udp", address)
	if err != nil {
		return err
	}
	reservations.Store(address, reservation)
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return err
	}
	return listener.Close()
}

// Addresses is Ports as addresses of 127.0.0.1.
func Addresses(count int) (addresses []string, err error) {
	ports, err := Ports(count)
	for _, port := range ports {
		addresses = append(addresses, fmt.Sprint("127.0.0.1:", port))
	}
	return addresses, err
}
