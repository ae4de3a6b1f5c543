//go:build linux

// Package link adds a round-trip time to TCP connections, without the kernel's netem.
//
// Requests take the whole delay. A protocol of requests and responses then has the same round trip
// as with half of it in each direction, and the large responses of replication are only spliced.
package link

import (
	"bytes"
	"context"
	"io"
	"net"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// Start forwards connections to target until ctx ends, and returns the address that accepts them.
func Start(ctx context.Context, target string, roundTrip time.Duration) (address string, err error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "", err
	}
	context.AfterFunc(ctx, func() { listener.Close() })
	go func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			go forward(ctx, client, target, roundTrip)
		}
	}()
	return listener.Addr().String(), nil
}

// forward serves a connection. A failure or a close on either side closes both sides.
func forward(ctx context.Context, client net.Conn, target string, roundTrip time.Duration) {
	defer client.Close()
	server, err := net.Dial("tcp", target)
	if err != nil {
		return
	}
	defer server.Close()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	chunks := make(chan chunk, 256)
	go readChunks(ctx, client, chunks, roundTrip)
	go func() { _ = writeChunks(server, chunks); cancel() }()
	go func() { _, _ = io.Copy(client, server); cancel() }()
	<-ctx.Done()
}

// chunk is data in flight. Chunks wait concurrently, so the delays of pipelined requests overlap.
type chunk struct {
	data []byte
	due  time.Time
}

func readChunks(ctx context.Context, from net.Conn, chunks chan<- chunk, delay time.Duration) {
	defer close(chunks)
	buffer := make([]byte, 64<<10)
	for {
		n, err := from.Read(buffer)
		if err != nil {
			return
		}
		select {
		case chunks <- chunk{bytes.Clone(buffer[:n]), time.Now().Add(delay)}:
		case <-ctx.Done():
			return
		}
	}
}

// writeChunks writes each chunk when it is due. It uses a timerfd, because Go's timers may be a
// millisecond late.
func writeChunks(to net.Conn, chunks <-chan chunk) error {
	fd, err := unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_NONBLOCK|unix.TFD_CLOEXEC)
	if err != nil {
		return err
	}
	timer, expirations := os.NewFile(uintptr(fd), "timer"), make([]byte, 8)
	defer timer.Close()
	for c := range chunks {
		wait := max(time.Until(c.due), 1) // 0 would disarm the timer
		if err := unix.TimerfdSettime(fd, 0, &unix.ItimerSpec{Value: unix.NsecToTimespec(int64(wait))}, nil); err != nil {
			return err
		}
		if _, err := timer.Read(expirations); err != nil {
			return err
		}
		if _, err := to.Write(c.data); err != nil {
			return err
		}
	}
	return nil
}
