package client

import (
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"syscall"

	"github.com/twmb/franz-go/pkg/kerr"

	"barnabas/cmd/barnabas/internal/cli"
	"barnabas/core/config"
	"barnabas/core/protocol"
)

// BrokerError is one of Kafka's error codes with what the broker said of it, in one line.
func BrokerError(err error, message string) error {
	if err == nil {
		return nil
	}
	code, found := ErrorCode(err)
	if !found && (message == "" || !errors.As(err, &code)) {
		return err
	}
	if message == "" || strings.HasPrefix(message, code.Name()) {
		message = strings.TrimPrefix(message, code.Name()+": ")
		if message == "" || message == code.Name() {
			message = code.Message()
		}
	}
	return fmt.Errorf("%s: %s", code.Name(), message)
}

// ResponseError returns the error of an answer's row, with what the broker said of it.
func ResponseError(code int16, message *string) error {
	return BrokerError(kerr.ErrorForCode(code), StringOrEmpty(message))
}

// StringOrEmpty returns the value of a nullable string, or "" for null.
func StringOrEmpty(text *string) string {
	if text == nil {
		return ""
	}
	return *text
}

// ErrorCode finds the protocol's code in a client's error.
func ErrorCode(err error) (protocol.Error, bool) {
	var coded *kerr.Error
	if errors.As(err, &coded) {
		return protocol.Error(coded.Code), true
	}
	return 0, false
}

// ExplainUnsupported says it in our words when a client gave up because the broker does not serve a request.
func ExplainUnsupported(err error, request string) error {
	if text := err.Error(); strings.Contains(text, "broker is too old") || strings.Contains(text, "request key is unknown") {
		return fmt.Errorf("the broker does not serve %s", request)
	}
	return ExplainUnknownBroker(err)
}

// ExplainUnknownBroker puts the client's error about a --broker that is not there into words for who gave it.
func ExplainUnknownBroker(err error) error {
	if strings.HasSuffix(err.Error(), "unknown broker") {
		return errors.New("there is no such broker: barnabas cluster status shows their numbers")
	}
	return err
}

// unreachableError says why nobody answers at an address, and what to do. It names no command that starts a broker at an address which may belong to
// a cluster: that broker would found another one, and take records that the first one never sees.
func unreachableError(p *cli.Program, address string, err error) error {
	if errors.As(err, new(tlsError)) {
		return fmt.Errorf("cannot reach %s: %w", address, err)
	}
	if errors.As(err, new(*net.DNSError)) {
		return fmt.Errorf("cannot reach %s: %s; name a broker with -b HOST:PORT", address, DescribeNetError(err))
	}
	if address == config.Defaults().ListenAddresses()[0] { // of somebody who may have none yet
		return fmt.Errorf("cannot reach %s: %s; is a broker running there? start it as before, or name another with -b; to try a first one: %s start",
			address, DescribeNetError(err), p.Invocation)
	}
	return fmt.Errorf("cannot reach %s: %s; is a broker running there? start it as before, or name another with -b", address, DescribeNetError(err))
}

// DescribeNetError is the error of a connection in a few words.
func DescribeNetError(err error) string {
	var lookup *net.DNSError
	switch {
	case errors.As(err, &lookup):
		return "there is no host " + lookup.Name
	case errors.Is(err, syscall.ECONNREFUSED):
		return "connection refused"
	case errors.Is(err, os.ErrDeadlineExceeded), isTimeout(err):
		return "no answer"
	case isConnectionClosed(err):
		return "it closed the connection"
	}
	return err.Error()
}

func isTimeout(err error) bool {
	var t interface{ Timeout() bool }
	return errors.As(err, &t) && t.Timeout()
}
