package client

import (
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"syscall"

	"github.com/twmb/franz-go/pkg/kerr"

	"barnabas/cmd/internal/cli"
	"barnabas/core/config"
	"barnabas/core/protocol"
	realnet "barnabas/net"
)

// BrokerError formats a Kafka error code and the broker's message as one line. It returns other
// errors, and nil, unchanged.
func BrokerError(err error, message string) error {
	if err == nil || IsIncomplete(err) {
		return err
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
	return formattedError{code.Name() + ": " + message, err}
}

// formattedError is a result of BrokerError. It matches its cause for errors.Is, but hides it from
// errors.As, so that it is not formatted again.
type formattedError struct {
	text  string
	cause error
}

func (e formattedError) Error() string        { return e.text }
func (e formattedError) Is(target error) bool { return errors.Is(e.cause, target) }

// ResponseError formats the error code and message of a response as one line. It returns nil for
// code 0.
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

// ErrorCode extracts the Kafka error code from a franz-go error.
func ErrorCode(err error) (protocol.Error, bool) {
	var coded *kerr.Error
	if errors.As(err, &coded) {
		return protocol.Error(coded.Code), true
	}
	return 0, false
}

var errUnavailable = errors.New("a broker is unavailable")

// Unavailable returns an error for which IsUnavailable holds.
func Unavailable(reason string) error { return fmt.Errorf("%w: %s", errUnavailable, reason) }

// IsUnavailable reports whether err is a timeout or a connection error.
func IsUnavailable(err error) bool {
	return isTimeout(err) || isConnectionClosed(err) || errors.As(err, new(*net.OpError)) || errors.Is(err, errUnavailable)
}

// ExplainUnavailable is BrokerError that also rewords timeouts and connection errors.
func ExplainUnavailable(err error) error {
	if IsUnavailable(err) && !errors.Is(err, errUnavailable) && !IsIncomplete(err) {
		return Unavailable(DescribeNetError(err))
	}
	return BrokerError(err, "")
}

// ExplainUnsupported rewords franz-go's errors for a request that the broker does not support, or
// for an unknown broker.
func ExplainUnsupported(err error, request string) error {
	if text := err.Error(); strings.Contains(text, "broker is too old") || strings.Contains(text, "request key is unknown") {
		return fmt.Errorf("the broker does not support %s", request)
	}
	return ExplainUnknownBroker(err)
}

// ErrUnknownBroker is the error for a --broker that does not exist.
var ErrUnknownBroker = errors.New("unknown broker ID; barnabas cluster status lists the brokers")

// ExplainUnknownBroker rewords franz-go's error for a --broker that does not exist.
func ExplainUnknownBroker(err error) error {
	if strings.HasSuffix(err.Error(), "unknown broker") {
		return ErrUnknownBroker
	}
	return err
}

// unreachableError explains why an address is unreachable and what to do. It never suggests
// starting a new broker at an address that may belong to a cluster: that broker would bootstrap a
// second cluster and accept records that the first never sees.
func unreachableError(p *cli.Program, address string, err error) error {
	if errors.As(err, new(tlsError)) {
		return fmt.Errorf("cannot reach %s: %w", address, err)
	}
	if errors.As(err, new(*net.DNSError)) {
		return fmt.Errorf("cannot reach %s: %s; specify a broker with -b HOST:PORT", address, DescribeNetError(err))
	}
	if address == config.Defaults().ListenAddresses()[0] { // the user may not have a broker yet
		return fmt.Errorf("cannot reach %s: %s; is the broker running? Restart it, or specify another with -b; to start a first broker: %s start",
			address, DescribeNetError(err), p.Invocation)
	}
	return fmt.Errorf("cannot reach %s: %s; is the broker running? Restart it, or specify another with -b", address, DescribeNetError(err))
}

// DescribeNetError returns a short description of a connection error.
func DescribeNetError(err error) string {
	var lookup *net.DNSError
	switch {
	case errors.As(err, &lookup):
		return "unknown host " + lookup.Name
	case realnet.HasErrno(err, syscall.ECONNREFUSED):
		return "connection refused"
	case errors.Is(err, os.ErrDeadlineExceeded), isTimeout(err):
		return "timed out"
	case isConnectionClosed(err):
		return "connection closed by peer"
	}
	return err.Error()
}

func isTimeout(err error) bool {
	var t interface{ Timeout() bool }
	return errors.As(err, &t) && t.Timeout()
}

// TopicError adds the topic's name to an error from a metadata or admin response. There,
// UNKNOWN_TOPIC_OR_PARTITION means that the topic does not exist, whichever broker responds.
func TopicError(topic string, err error, message string) error {
	if errors.Is(err, kerr.UnknownTopicOrPartition) || errors.Is(err, protocol.ErrUnknownTopicOrPartition) {
		return fmt.Errorf("topic %q does not exist (%s)", topic, protocol.ErrUnknownTopicOrPartition.Name())
	}
	return fmt.Errorf("topic %s: %w", topic, BrokerError(err, message))
}
