package client

import (
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"

	"barnabas/cmd/internal/cli/clitest"
	"barnabas/core/protocol"
)

func TestUnreachable(t *testing.T) {
	p := clitest.New()
	for _, c := range []struct {
		err  error
		want string
	}{
		{
			&net.OpError{Op: "dial", Err: os.NewSyscallError("connect", syscall.ECONNREFUSED)},
			"cannot reach h:1: connection refused; is the broker running? Restart it, or specify another with -b",
		},
		{&net.OpError{Op: "dial", Err: os.ErrDeadlineExceeded}, "cannot reach h:1: timed out; is the broker running?"},
		{&net.DNSError{Name: "h", Err: "no such host"}, "cannot reach h:1: unknown host h; specify a broker with -b HOST:PORT"},
	} {
		if got := unreachableError(&p.Program, "h:1", c.err).Error(); !strings.HasPrefix(got, c.want) {
			t.Errorf("got %s\nwant %s", got, c.want)
		}
	}
}

func TestRefusal(t *testing.T) {
	for _, c := range []struct {
		err     error
		message string
		want    string
	}{
		{kerr.InvalidConfig, "retention.ms=x is no number", "INVALID_CONFIG: retention.ms=x is no number"},
		{kerr.InvalidConfig, "", "INVALID_CONFIG: " + protocol.ErrInvalidConfig.Message()},
		{fmt.Errorf("x: %w", kerr.InvalidConfig), "INVALID_CONFIG: twice", "INVALID_CONFIG: twice"},
		{kerr.InvalidConfig, "INVALID_CONFIG", "INVALID_CONFIG: " + protocol.ErrInvalidConfig.Message()},
		{errors.New("odd"), "more", "odd"},
	} {
		if got := BrokerError(c.err, c.message).Error(); got != c.want {
			t.Errorf("got %s\nwant %s", got, c.want)
		}
	}
	if err := BrokerError(nil, "fine"); err != nil {
		t.Error(err)
	}
}
