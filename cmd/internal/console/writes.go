package console

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/internal/client"
	"barnabas/net/fault"
)

const (
	maxBodyBytes = 2 << 20
	writeTimeout = 15 * time.Second
)

// decodeBody requires the JSON content type, which a form on another web page cannot send.
func decodeBody(r *http.Request, into any) error {
	if r.Header.Get("Content-Type") != "application/json" {
		return statusError{http.StatusUnsupportedMediaType, errors.New("the content type must be application/json")}
	}
	decoder := json.NewDecoder(r.Body)
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(into); err != nil {
		return badRequestf("invalid request: %v", err)
	}
	return nil
}

// beginWrite checks that writes are allowed and possible, and decodes the request.
func (c *console) beginWrite(r *http.Request, into any) (*topology, error) {
	if !c.options.AllowsWrites {
		return nil, statusError{http.StatusForbidden, fmt.Errorf("the console is read-only; start it with %s", c.options.WritesFlag)}
	}
	if err := decodeBody(r, into); err != nil {
		return nil, err
	}
	t := c.topology.get()
	return t, t.err
}

// withWriter calls write with a new client, which routes and retries requests.
func (c *console) withWriter(t *topology, write func(context.Context, *kgo.Client) error, options ...kgo.Opt) error {
	writer, err := c.options.Cluster.NewClient(
		append(options, kgo.SeedBrokers(t.source.Address), kgo.ClientID(fault.ConsoleClientID), kgo.DisableClientMetrics())...)
	if err != nil {
		return err
	}
	closeWriter := sync.OnceFunc(writer.Close)
	defer closeWriter()
	ctx, cancel := context.WithTimeout(c.brokers.ctx, writeTimeout)
	defer cancel()
	defer context.AfterFunc(ctx, closeWriter)() // a record in flight ignores its context
	if err = write(ctx, writer); err != nil && ctx.Err() != nil {
		return fmt.Errorf("no acknowledgment within %v; the request may still take effect", writeTimeout)
	}
	return err
}

func (c *console) createTopic(r *http.Request) (view, error) {
	request := struct {
		Name       string             `json:"name"`
		Partitions int32              `json:"partitions"`
		Replicas   int16              `json:"replicas"`
		Configs    map[string]*string `json:"configs"`
	}{Partitions: -1, Replicas: -1}
	t, err := c.beginWrite(r, &request)
	if err != nil {
		return view{}, err
	}
	defer c.topology.expire()
	return view{}, c.withWriter(t, func(ctx context.Context, writer *kgo.Client) error {
		created, err := client.NewAdmin(writer).CreateTopic(ctx, request.Partitions, request.Replicas, request.Configs, request.Name)
		return client.BrokerError(err, created.ErrMessage)
	})
}
