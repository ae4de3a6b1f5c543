package client

import (
	"context"
	"errors"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// OnAnyBroker calls try with one live broker after another, until a call succeeds or fails with a
// Kafka error. It is for requests that must go to the same broker, or that franz-go would route
// elsewhere.
func (s *Session) OnAnyBroker(try func(context.Context, kmsg.Requestor) error) error {
	brokers, err := s.Admin.ListBrokers(s.Ctx)
	if err != nil {
		return err
	}
	err = errors.New("no broker is live")
	for _, id := range brokers.NodeIDs() {
		ctx, cancel := context.WithTimeout(s.Ctx, RequestTimeout)
		err = try(ctx, s.Broker(int(id)))
		cancel()
		if _, isKafkaError := ErrorCode(err); err == nil || isKafkaError {
			break
		}
	}
	return err
}

// AlterConfigs sends an IncrementalAlterConfigs request. franz-go sends a broker's configs to that
// broker, which fails if it is offline. The controller stores them, so a live broker gets them instead.
func (s *Session) AlterConfigs(request *kmsg.IncrementalAlterConfigsRequest) ([]kmsg.IncrementalAlterConfigsResponseResource, error) {
	var brokers kadm.BrokerDetails
	var err error
	isBroker := func(r kmsg.IncrementalAlterConfigsRequestResource) bool {
		return r.ResourceType == kmsg.ConfigResourceTypeBroker
	}
	if slices.ContainsFunc(request.Resources, isBroker) {
		if brokers, err = s.Admin.ListBrokers(s.Ctx); err != nil {
			return nil, err
		}
	}
	routed, offline := *request, *request
	routed.Resources, offline.Resources = nil, nil
	for _, r := range request.Resources {
		id, err := strconv.ParseInt(r.ResourceName, 10, 32)
		if isBroker(r) && err == nil && !slices.Contains(brokers.NodeIDs(), int32(id)) {
			offline.Resources = append(offline.Resources, r)
		} else {
			routed.Resources = append(routed.Resources, r)
		}
	}
	var results []kmsg.IncrementalAlterConfigsResponseResource
	send := func(ctx context.Context, to kmsg.Requestor, m *kmsg.IncrementalAlterConfigsRequest) error {
		response, err := m.RequestWith(ctx, to)
		if err == nil {
			results = append(results, response.Resources...)
		}
		return err
	}
	if len(routed.Resources) > 0 {
		err = send(s.Ctx, s.Client, &routed)
	}
	if len(offline.Resources) > 0 {
		err = errors.Join(err, s.OnAnyBroker(func(ctx context.Context, to kmsg.Requestor) error { return send(ctx, to, &offline) }))
	}
	return results, err
}
