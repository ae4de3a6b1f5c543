package client

import (
	"encoding/binary"
	"net"
	"testing"
	"time"

	"barnabas/cmd/internal/cli"
	"barnabas/core/protocol"
)

func TestConnectToABrokerWithOnlyApiVersionsV0(t *testing.T) {
	own, broker := net.Pipe()
	go func() {
		defer broker.Close()
		for _, response := range [][]byte{
			{0, 0, 0, 1, 0, 35, 0xff},                           // UNSUPPORTED_VERSION, with a malformed list
			{0, 0, 0, 2, 0, 0, 0, 0, 0, 1, 0, 3, 0, 0, 0, 9, 0}, // Metadata v0 to v9, and a trailing byte
		} {
			_, _ = (&Conn{conn: broker}).readFrame()
			_, _ = broker.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(response))), response...))
		}
	}()
	flags := ClusterFlags{p: &cli.Program{Dial: func(string, time.Duration) (net.Conn, error) { return own, nil }}}
	conn, err := flags.ConnectTo("mock:9092")
	if err != nil || conn.MaxVersions[protocol.KeyMetadata] != 9 {
		t.Errorf("got %+v and error %v, want Metadata v9", conn, err)
	}
}
