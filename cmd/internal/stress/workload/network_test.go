package workload

import (
	"bytes"
	"io"
	"net"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestDelayedRequestArrivesAfterItsClientHasClosed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client, server := net.Pipe()
		network := &faultyNetwork{kinds: []string{Delay}, injected: map[string]int{}}
		conn, request := &faultyConn{Conn: client, network: network}, []byte{0, 0, 0, 2, 0, byte(kmsg.EndTxn)}
		var sent []byte
		go func() {
			defer conn.Close()
			for err := error(nil); err == nil; {
				var n int
				n, err = conn.Write(request)
				sent = append(sent, request[:n]...)
			}
		}()
		received, err := io.ReadAll(server)
		must(t, err)
		synctest.Wait()
		if injected := network.heal(); injected[Delay] != 1 || !bytes.Equal(received, sent) {
			t.Errorf("got %d bytes and the faults %v, want %d bytes and one delay", len(received), injected, len(sent))
		}
	})
}
