package scenario

import (
	"fmt"
	"math"
	"reflect"
	"slices"

	"barnabas/core/protocol"
)

// CallController sends a controller request to any broker, and waits until all serving nodes have the
// resulting metadata.
func CallController[T protocol.Message](r *Run, request protocol.Message, version int16) T {
	response := Call[T](r.Any(), request, version)
	r.AwaitMetadata()
	return response
}

// Kind is a coordinator type.
type Kind int8

// The coordinator types, as FindCoordinator numbers them.
const (
	GroupCoordinator Kind = iota
	TransactionCoordinator
	ShareCoordinator
)

// Coordinator sends FindCoordinator to random brokers until the response names a serving broker.
func (r *Run) Coordinator(kind Kind, key string) (broker int32) {
	request := &protocol.FindCoordinatorRequest{KeyType: int8(kind), CoordinatorKeys: []string{key}}
	r.Within(RecoveryTimeout, func() string {
		row := Call[*protocol.FindCoordinatorResponse](r.Any(), request, Latest).Coordinators[0]
		if broker = row.NodeId; row.ErrorCode != protocol.ErrNone || !r.IsServing(broker) {
			return fmt.Sprintf("coordinator of %s: broker %d, error %v", key, broker, row.ErrorCode)
		}
		return ""
	})
	return broker
}

// CallCoordinator sends a request to the coordinator. It retries while the coordinator is moving,
// loading or completing a transaction.
func CallCoordinator[T protocol.Message](r *Run, kind Kind, key string, request protocol.Message, version int16) T {
	return CallWithRetry[T](func() *Conn { return r.To(r.Coordinator(kind, key)) }, request, version,
		protocol.ErrNotCoordinator, protocol.ErrCoordinatorNotAvailable, protocol.ErrCoordinatorLoadInProgress, protocol.ErrConcurrentTransactions)
}

// CallWithRetry retries a request until its response has none of the given error codes.
func CallWithRetry[T protocol.Message](to func() *Conn, request protocol.Message, version int16, passing ...protocol.Error) (response T) {
	c := to()
	c.run.Within(RecoveryTimeout, func() string {
		if c == nil {
			c = to()
		}
		sent := c.Send(request, version)
		c, response = nil, Await[T](sent)
		for _, code := range Codes(response) {
			if slices.Contains(passing, code) {
				return fmt.Sprintf("%s still fails with %v", sent.api, code)
			}
		}
		return ""
	})
	return response
}

// RetriableErrors returns the error codes after which Kafka's clients retry.
func RetriableErrors() (codes []protocol.Error) {
	for code := range protocol.Error(math.MaxUint8) {
		if code.Retriable() {
			codes = append(codes, code)
		}
	}
	return codes
}

// Codes returns the error codes in a response other than ErrNone, in field order.
func Codes(response protocol.Message) []protocol.Error {
	return appendCodes(nil, reflect.ValueOf(response))
}

func appendCodes(codes []protocol.Error, v reflect.Value) []protocol.Error {
	switch v.Kind() {
	case reflect.Int16:
		if v.Type() == reflect.TypeFor[protocol.Error]() && v.Int() != 0 {
			codes = append(codes, protocol.Error(v.Int()))
		}
	case reflect.Pointer:
		codes = appendCodes(codes, v.Elem())
	case reflect.Slice:
		for i := 0; v.Type().Elem().Kind() == reflect.Struct && i < v.Len(); i++ {
			codes = appendCodes(codes, v.Index(i))
		}
	case reflect.Struct:
		for i := range v.NumField() {
			codes = appendCodes(codes, v.Field(i))
		}
	}
	return codes
}

// Code returns the first error code in a response, or ErrNone.
func Code(response protocol.Message) protocol.Error {
	return append(Codes(response), protocol.ErrNone)[0]
}

// Expect reports a violation unless the response's first error code is one of wanted. With no codes
// given, it expects success.
func (r *Run) Expect(response protocol.Message, wanted ...protocol.Error) {
	if len(wanted) == 0 {
		wanted = []protocol.Error{protocol.ErrNone}
	}
	if code := Code(response); !slices.Contains(wanted, code) {
		api, _ := protocol.APIByKey(response.APIKey())
		r.Wrong("%s response: got %v, want %v", api.Name, code, wanted)
	}
}
