package chaos

import (
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
)

func TestOnlyOutgoingConnectionsNameAServer(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	serversOf := func(sockets ...any) []string {
		inodes := make(map[string]bool)
		for _, socket := range sockets {
			raw, err := socket.(syscall.Conn).SyscallConn()
			must(err)
			var stat syscall.Stat_t
			must(raw.Control(func(fd uintptr) { must(syscall.Fstat(int(fd), &stat)) }))
			inodes[fmt.Sprint(stat.Ino)] = true
		}
		return append(listTCPServers(inodes), listUnixServers(inodes)...)
	}
	for network, address := range map[string]string{"tcp": "127.0.0.1:0", "unix": fmt.Sprint("@database-", os.Getpid())} {
		t.Run(network, func(t *testing.T) {
			listener, err := net.Listen(network, address)
			must(err)
			defer listener.Close()
			outgoing, err := net.Dial(network, listener.Addr().String())
			must(err)
			defer outgoing.Close()
			incoming, err := listener.Accept()
			must(err)
			defer incoming.Close()
			if network == "unix" && len(dumpUnixSockets()) == 0 {
				t.Skip("the kernel lacks CONFIG_UNIX_DIAG")
			}
			if got, want := serversOf(outgoing), strings.TrimPrefix(listener.Addr().String(), "@"); !slices.Contains(got, want) {
				t.Errorf("servers of the client: got %q, want %q", got, want)
			}
			if got := serversOf(listener, incoming, outgoing); len(got) > 0 {
				t.Errorf("servers of a service that calls itself: got %q, want none", got)
			}
		})
	}
}
