package e2e

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"path/filepath"
	"runtime"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl"
	saslplain "github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"barnabas/cmd/barnabas/internal/bench"
)

// BenchmarkRealStrangers measures what clients cost that do not log in, or not to the end: memory, processor time, and how long another client
// waits for an acknowledgement meanwhile. Run it alone (just hostile).
func BenchmarkRealStrangers(t *testing.B) {
	if runtime.GOOS != "linux" {
		t.Skip("reads what Linux knows of a process")
	}
	fmt.Println()
	b := &broker{ready: filepath.Join(t.TempDir(), "ready")}
	b.process = execute(t, "start", "--data", t.TempDir(), "--ready-file", b.ready, "--set", "listeners=SASL_PLAINTEXT://localhost:0",
		"--set", "sasl.enabled.mechanisms=SCRAM-SHA-256,SCRAM-SHA-512,PLAIN", "--set", "admin.password=secret")
	b.await(t, time.Now())
	good := client(t, b, kgo.AllowAutoTopicCreation(), kgo.DefaultProduceTopic("topic"), kgo.ProducerLinger(0),
		kgo.SASL(scram.Auth{User: "admin", Pass: "secret"}.AsSha256Mechanism()))
	produce := func() time.Duration {
		begun := time.Now()
		if err := good.ProduceSync(within(t), kgo.StringRecord("value")).FirstErr(); err != nil {
			t.Fatal(err)
		}
		return time.Since(begun)
	}
	for range 200 { // what a broker in use takes
		produce()
	}
	look := func() bench.Process {
		p, err := bench.Look(b.command.Process.Pid)
		if err != nil {
			t.Fatal(err)
		}
		return p
	}
	// measure has strangers come all at once, and says what each of them costs.
	measure := func(what string, count int, kibMax float64, cpuMax time.Duration, stranger func(c net.Conn) error) {
		before, longest := look(), time.Duration(0)
		most := before.RSS
		var all sync.WaitGroup
		failures := make(chan error, count)
		for range count {
			all.Go(func() {
				c, err := net.Dial("tcp", b.address())
				if err == nil {
					err = stranger(c)
					_ = c.Close()
				}
				failures <- err
			})
		}
		over := make(chan struct{})
		go func() { all.Wait(); close(over) }()
		for running := true; running; {
			longest, most = max(longest, produce()), max(most, look().RSS)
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
		kib, cpu := float64(most-before.RSS)/1024/float64(count), (look().CPU-before.CPU)/time.Duration(count)
		fmt.Printf("%-46s %4d at once: each %6.1f KiB, %v of a core; longest wait of another client %v\n", what, count, kib, cpu.Round(time.Microsecond), longest.Round(100*time.Microsecond))
		if kib > kibMax || cpu > cpuMax {
			t.Errorf("%s: a stranger costs more than %v KiB or %v", what, kibMax, cpuMax)
		}
	}
	measure("one, to compare with", 1, 16<<10, time.Second, untilClosed)
	measure("says nothing", 1000, 64, 20*time.Millisecond, untilClosed)
	measure("sends half of the longest request there is", 100, 1100, 50*time.Millisecond, func(c net.Conn) error {
		const longest = 512 << 10 // sasl.server.max.receive.size
		frame := make([]byte, 4+longest/2)
		binary.BigEndian.PutUint32(frame, longest)
		frame[5] = byte(kmsg.SASLAuthenticate)
		if _, err := c.Write(frame); err != nil {
			return err
		}
		return untilClosed(c)
	})
	for _, m := range []sasl.Mechanism{
		scram.Auth{User: "nobody", Pass: "wrong"}.AsSha256Mechanism(), scram.Auth{User: "nobody", Pass: "wrong"}.AsSha512Mechanism(),
		saslplain.Auth{User: "nobody", Pass: "wrong"}.AsMechanism(),
	} {
		measure("wrong password, "+m.Name(), 100, 512, 20*time.Millisecond, func(c net.Conn) error { return refusedLogin(t, c, m) })
	}
	b.stop(t)
}

// untilClosed waits until the broker has closed the connection.
func untilClosed(c net.Conn) error {
	begun := time.Now()
	if err := c.SetReadDeadline(begun.Add(patience)); err != nil {
		return err
	}
	n, err := c.Read(make([]byte, 1))
	var isLate interface{ Timeout() bool }
	if n > 0 || errors.As(err, &isLate) && isLate.Timeout() {
		return fmt.Errorf("the broker keeps a stranger's connection for %v: %w", time.Since(begun), err)
	}
	return nil
}

// refusedLogin logs in with a wrong password.
func refusedLogin(t testing.TB, c net.Conn, m sasl.Mechanism) error {
	ask := func(request kmsg.Request) (kmsg.Response, error) {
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
		answer := request.ResponseKind()
		return answer, answer.ReadFrom(body[4:])
	}
	begin := kmsg.NewPtrSASLHandshakeRequest()
	begin.Mechanism = m.Name()
	if _, err := ask(begin); err != nil {
		return err
	}
	session, message, err := m.Authenticate(t.Context(), "")
	for err == nil {
		next := kmsg.NewPtrSASLAuthenticateRequest()
		next.SASLAuthBytes = message
		var answer kmsg.Response
		if answer, err = ask(next); err != nil {
			return err
		}
		said := answer.(*kmsg.SASLAuthenticateResponse)
		if said.ErrorCode != 0 {
			return nil
		}
		var done bool
		if done, message, err = session.Challenge(said.SASLAuthBytes); done {
			return errors.New("a wrong password is taken")
		}
	}
	return err
}
