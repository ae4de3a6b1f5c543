package fault

import (
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"time"

	"barnabas/core/protocol"
)

// clientID identifies this package's own requests, which are exempt from faults.
const clientID = "barnabas-fault"

// maxResponseBytes bounds the size of a response.
const maxResponseBytes = 100 << 20

// roundTrip sends a request to the broker at the address and returns the response.
func roundTrip[R protocol.Message](address string, m protocol.Message) (answer R, err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("the broker at %s: %w", address, err)
		}
	}()
	api, _ := protocol.APIByKey(m.APIKey())
	w := protocol.NewWriter(nil)
	header := protocol.RequestHeader{RequestApiVersion: api.Max, CorrelationId: 1, ClientId: protocol.String(clientID)}
	if err := protocol.EncodeRequest(w, header, m); err != nil {
		return answer, err
	}
	connection, err := net.DialTimeout("tcp", address, waitTimeout)
	if err != nil {
		return answer, err
	}
	defer connection.Close()
	if err := connection.SetDeadline(time.Now().Add(waitTimeout)); err != nil {
		return answer, err
	}
	if _, err := connection.Write(w.Bytes()); err != nil {
		return answer, err
	}
	var size [4]byte
	if _, err := io.ReadFull(connection, size[:]); err != nil {
		return answer, err
	}
	n := binary.BigEndian.Uint32(size[:])
	if n > maxResponseBytes {
		return answer, fmt.Errorf("a response of %d bytes is too large to be a Kafka response", n)
	}
	frame := make([]byte, n)
	if _, err := io.ReadFull(connection, frame); err != nil {
		return answer, err
	}
	_, decoded, err := protocol.DecodeResponse(protocol.NewReader(frame, 1<<20+64*len(frame)), api.Key, api.Max)
	if err != nil {
		return answer, err
	}
	return decoded.(R), nil
}
