package main

import (
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/fuzz/harness"
)

// A session is one execution of a sequence on one broker. Its methods return no errors: they end
// the step with failf.
type session struct {
	broker *broker
	prefix string // prefix of all names; unique to the execution and equal on both brokers
	conns  map[string]*harness.Conn
	labels map[string][]any
	topics []string // deleted when the session closes
}

func newSession(b *broker, prefix string) *session {
	return &session{broker: b, prefix: prefix, conns: map[string]*harness.Conn{}, labels: map[string][]any{}}
}

// stepFailure is the panic value of failf.
type stepFailure string

// failedPrefix starts the result of a step that called failf.
const failedPrefix = "FAILED: "

// failf ends the step and the sequence. It is reported even if the step fails on both brokers.
func (s *session) failf(format string, args ...any) { panic(stepFailure(fmt.Sprintf(format, args...))) }

// result runs f and returns its result or its failure, without the prefixes of names.
func (s *session) result(f func() string) (result string) {
	defer func() {
		switch p := recover().(type) {
		case nil:
		case stepFailure:
			result = failedPrefix + string(p)
		default:
			panic(p)
		}
		result = strings.NewReplacer(s.prefix, "", s.broker.sharedPrefix, "").Replace(result)
	}()
	return f()
}

// name returns a group id, transactional id or topic name that no other execution uses. Results
// show it as the suffix alone.
func (s *session) name(suffix string) string { return s.prefix + suffix }

// label replaces an id that the broker chose with the kind and a number, in the order of first
// use: label("pid", 4711) is "pid1".
func (s *session) label(kind string, id any) string {
	if !slices.Contains(s.labels[kind], id) {
		s.labels[kind] = append(s.labels[kind], id)
	}
	return fmt.Sprint(kind, slices.Index(s.labels[kind], id)+1)
}

// conn returns the named connection, and opens it on first use.
func (s *session) conn(name string) *harness.Conn {
	if s.conns[name] == nil {
		conn, err := net.DialTimeout("tcp", s.broker.address, s.broker.timeout)
		if err != nil {
			s.failf("%v", err)
		}
		s.conns[name] = &harness.Conn{Conn: conn, ClientID: "differential", Timeout: s.broker.timeout}
	}
	return s.conns[name]
}

// disconnect closes the named connection, if it is open.
func (s *session) disconnect(name string) {
	if conn := s.conns[name]; conn != nil {
		conn.Close()
		delete(s.conns, name)
	}
}

// call sends a request in the given version and returns the response:
//
//	resp := call[*kmsg.HeartbeatResponse](s, 4, req)
func call[R kmsg.Response](s *session, version int16, req kmsg.Request) R {
	return callOn[R](s, "", version, req)
}

// callOn is call on the named connection, for state that a broker ties to a connection.
func callOn[R kmsg.Response](s *session, conn string, version int16, req kmsg.Request) R {
	req.SetVersion(version)
	resp, err := s.conn(conn).RoundTrip(req)
	if err != nil {
		s.disconnect(conn)
		s.failf("%s v%d: %v", kmsg.NameForKey(req.Key()), version, err)
	}
	return resp.(R)
}

// await polls until done returns true, and fails the step if that takes longer than --timeout.
func (s *session) await(what string, done func() bool) {
	deadline := time.Now().Add(s.broker.timeout)
	for delay := 2 * time.Millisecond; !done(); delay = min(2*delay, 200*time.Millisecond) {
		if time.Now().After(deadline) {
			s.failf("timed out waiting for %s", what)
		}
		time.Sleep(delay)
	}
}

// close deletes the session's topics and closes its connections. Deletion only frees resources, so
// its result is ignored.
func (s *session) close() {
	if len(s.topics) > 0 {
		s.result(func() string {
			s.requestDeletion(s.topics...)
			return ""
		})
	}
	for name := range s.conns {
		s.disconnect(name)
	}
}

// errorName returns Kafka's name of an error code, such as NONE or UNKNOWN_MEMBER_ID.
func errorName(code int16) string {
	if code == 0 {
		return "NONE"
	}
	if err := kerr.TypedErrorForCode(code); err.Code == code {
		return err.Message
	}
	return fmt.Sprint("ERROR_", code)
}
