//go:build e2e

package e2e

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"runtime"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl"
	saslplain "github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

// BenchmarkRealUnauthenticated measures the cost of clients that never complete authentication: memory,
// CPU time, and the produce latency of another client. Run it on an idle machine (just hostile).
func BenchmarkRealUnauthenticated(t *testing.B) {
	if runtime.GOOS != "linux" {
		t.Skip("needs Linux's /proc")
	}
	fmt.Println()
	b := launchNode(t, "log.dirs=%s\nlisteners=SASL_PLAINTEXT://localhost:0\n"+
		"sasl.enabled.mechanisms=SCRAM-SHA-256,SCRAM-SHA-512,PLAIN\nadmin.password=secret", t.TempDir()).waitReady(t)
	produce := warmProducer(t, b, kgo.SASL(scram.Auth{User: "admin", Pass: "secret"}.AsSha256Mechanism()))
	// measure runs count clients at once, and checks the cost of each.
	measure := func(what string, count int, kibMax float64, cpuMax time.Duration, client func(c net.Conn) error) {
		cpuBefore, before, longest := b.Usage().CPU, b.Memory("VmRSS"), time.Duration(0)
		peak := before
		var all sync.WaitGroup
		failures := make(chan error, count)
		for range count {
			all.Go(func() {
				c, err := net.Dial("tcp", b.address())
				if err == nil {
					err = client(c)
					_ = c.Close()
				}
				failures <- err
			})
		}
		over := make(chan struct{})
		go func() { all.Wait(); close(over) }()
		for running := true; running; {
			longest, peak = max(longest, produce()), max(peak, b.Memory("VmRSS"))
			select {
			case <-over:
				running = false
			case <-time.After(10 * time.Millisecond):
			}
		}
		close(failures)
		for err := range failures {
			if err != nil {
				t.Fatalf("%s: %v", what, err)
			}
		}
		kib, cpu := float64(peak-before)/1024/float64(count), (b.Usage().CPU-cpuBefore)/time.Duration(count)
		fmt.Printf("%-46s %4d at once: each %6.1f KiB, %v of a core; longest wait of another client %v\n", what, count, kib, cpu.Round(time.Microsecond), longest.Round(100*time.Microsecond))
		if kib > kibMax || cpu > cpuMax {
			t.Errorf("%s: an unauthenticated client costs more than %v KiB or %v", what, kibMax, cpuMax)
		}
	}
	measure("one, to compare with", 1, 16<<10, time.Second, waitClosed)
	measure("says nothing", 1000, 64, 20*time.Millisecond, waitClosed)
	measure("sends half of the longest request there is", 100, 1100, 50*time.Millisecond, func(c net.Conn) error {
		const longest = 512 << 10 // sasl.server.max.receive.size
		frame := make([]byte, 4+longest/2)
		binary.BigEndian.PutUint32(frame, longest)
		frame[5] = byte(kmsg.SASLAuthenticate)
		if _, err := c.Write(frame); err != nil {
			return err
		}
		return waitClosed(c)
	})
	for _, m := range []sasl.Mechanism{
		scram.Auth{User: "nobody", Pass: "wrong"}.AsSha256Mechanism(), scram.Auth{User: "nobody", Pass: "wrong"}.AsSha512Mechanism(),
		saslplain.Auth{User: "nobody", Pass: "wrong"}.AsMechanism(),
	} {
		measure("wrong password, "+m.Name(), 100, 512, 20*time.Millisecond, func(c net.Conn) error { return expectAuthFailure(t, c, m) })
	}
	b.stop(t)
}

// waitClosed waits until the broker has closed the connection.
func waitClosed(c net.Conn) error {
	start := time.Now()
	if err := c.SetReadDeadline(start.Add(waitTimeout)); err != nil {
		return err
	}
	n, err := c.Read(make([]byte, 1))
	var isLate interface{ Timeout() bool }
	if n > 0 || errors.As(err, &isLate) && isLate.Timeout() {
		return fmt.Errorf("the broker kept an unauthenticated connection for %v: %w", time.Since(start), err)
	}
	return nil
}

// expectAuthFailure runs a SASL exchange with a wrong password, and returns an error unless it is
// rejected.
func expectAuthFailure(t testing.TB, c net.Conn, m sasl.Mechanism) error {
	roundTrip := func(request kmsg.Request) (kmsg.Response, error) {
		request.SetVersion(1)
		if _, err := c.Write(kmsg.NewRequestFormatter().AppendRequest(nil, request, 1)); err != nil {
			return nil, err
		}
		var size [4]byte
		if _, err := io.ReadFull(c, size[:]); err != nil {
			return nil, err
		}
		body := make([]byte, binary.BigEndian.Uint32(size[:]))
		if _, err := io.ReadFull(c, body); err != nil {
			return nil, err
		}
		response := request.ResponseKind()
		return response, response.ReadFrom(body[4:])
	}
	begin := kmsg.NewPtrSASLHandshakeRequest()
	begin.Mechanism = m.Name()
	if _, err := roundTrip(begin); err != nil {
		return err
	}
	session, message, err := m.Authenticate(t.Context(), "")
	for err == nil {
		next := kmsg.NewPtrSASLAuthenticateRequest()
		next.SASLAuthBytes = message
		var response kmsg.Response
		if response, err = roundTrip(next); err != nil {
			return err
		}
		result := response.(*kmsg.SASLAuthenticateResponse)
		if result.ErrorCode != 0 {
			return nil
		}
		var done bool
		if done, message, err = session.Challenge(result.SASLAuthBytes); done {
			return errors.New("a wrong password was accepted")
		}
	}
	return err
}
