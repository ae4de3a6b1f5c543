//go:build linux

package link

import (
	"context"
	"fmt"
	"io"
	"net"
	"slices"
	"time"
)

// Measure describes what a link with the given round trip delivers.
func Measure(ctx context.Context, roundTrip time.Duration) (string, error) {
	const largeBytes = 8 << 20
	small, err := timeRequests(ctx, roundTrip, 300, 1)
	if err != nil {
		return "", err
	}
	large, err := timeRequests(ctx, roundTrip, 15, largeBytes)
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("A round trip between brokers takes %.2f ms (p99 %.2f), and a connection carries %.0f MB/s.",
		1e3*small[len(small)/2].Seconds(), 1e3*small[len(small)*99/100].Seconds(),
		largeBytes/1e6/large[len(large)/2].Seconds()), nil
}

// timeRequests returns the sorted latencies of sequential requests over a new link.
func timeRequests(ctx context.Context, roundTrip time.Duration, count, responseBytes int) (latencies []time.Duration, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	client, err := connect(ctx, roundTrip, func(server net.Conn) {
		for response := make([]byte, responseBytes); ; {
			if _, err := server.Read(response[:1]); err != nil {
				return
			}
			_, _ = server.Write(response) // the client reports a failure
		}
	})
	if err != nil {
		return nil, err
	}
	defer client.Close()
	response := make([]byte, responseBytes)
	for range count {
		start := time.Now()
		if _, err := client.Write(response[:1]); err != nil {
			return nil, err
		}
		if _, err := io.ReadFull(client, response); err != nil {
			return nil, err
		}
		latencies = append(latencies, time.Since(start))
	}
	slices.Sort(latencies)
	return latencies, nil
}

// connect returns a connection over a new link, and runs serve on its other end.
func connect(ctx context.Context, roundTrip time.Duration, serve func(net.Conn)) (net.Conn, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, func() { listener.Close() })
	go func() {
		if server, err := listener.Accept(); err == nil {
			defer server.Close()
			serve(server)
		}
	}()
	address, err := Start(ctx, listener.Addr().String(), roundTrip)
	if err != nil {
		return nil, err
	}
	return net.Dial("tcp", address)
}
