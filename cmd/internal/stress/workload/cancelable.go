package workload

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// cancelable returns as soon as a request's context ends. A franz-go client first waits for the
// handshakes that are queued for a paused broker, which would hide the failover.
type cancelable struct{ client kmsg.Requestor }

func (c cancelable) Request(ctx context.Context, request kmsg.Request) (kmsg.Response, error) {
	var response kmsg.Response
	done := make(chan error, 1)
	go func() {
		var err error
		response, err = c.client.Request(ctx, request)
		done <- err
	}()
	select {
	case err := <-done:
		return response, err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}
