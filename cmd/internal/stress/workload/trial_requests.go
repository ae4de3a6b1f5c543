package workload

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// destination is the role of a broker in a round. The coordinators have the values of FindCoordinator.
type destination int8

const (
	groupCoordinator destination = iota
	transactionCoordinator
	partitionLeader
)

func destinationOf(request kmsg.Request) destination {
	switch request := request.(type) {
	case *kmsg.ProduceRequest:
		return partitionLeader
	case *kmsg.InitProducerIDRequest:
		if request.TransactionalID == nil {
			return partitionLeader // any broker would do
		}
		return transactionCoordinator
	case *kmsg.AddPartitionsToTxnRequest, *kmsg.AddOffsetsToTxnRequest, *kmsg.EndTxnRequest, *kmsg.DescribeTransactionsRequest:
		return transactionCoordinator
	}
	return groupCoordinator
}

// locate returns the broker that had the role when the round first needed it.
func (d *round) locate(ctx context.Context, to destination) (int32, error) {
	if id, isKnown := d.brokers[to]; isKnown {
		return id, nil
	}
	node, err := Node{ID: d.stateOf(d.partition).Leader}, error(nil)
	if to != partitionLeader {
		node, err = d.findCoordinatorOf(ctx, d.id, to)
	} else if node.ID < 0 {
		err = kerr.LeaderNotAvailable
	}
	if err == nil {
		d.brokers[to] = node.ID
	}
	return node.ID, err
}

// markerErrors mean that the markers of the previous transaction are still being written. Old
// versions of Produce report that as NOT_ENOUGH_REPLICAS.
var markerErrors = []error{kerr.ConcurrentTransactions, kerr.NotEnoughReplicas}

// send returns the first error code of the response as an error. The response is never nil.
func (d *round) send(request kmsg.Request) (kmsg.Response, error) {
	if d.failure != nil {
		return request.ResponseKind(), d.failure
	}
	ctx, cancel := context.WithTimeout(d.ctx, stepTimeout)
	defer cancel()
	name := kmsg.NameForKey(request.Key())
	id, err := d.locate(ctx, destinationOf(request))
	if err != nil {
		return request.ResponseKind(), fmt.Errorf("finding the broker for %s: %w", name, err)
	}
	for {
		response, err := d.client.Broker(int(id)).Request(ctx, request)
		if err != nil {
			d.noteLost(request)
			return request.ResponseKind(), fmt.Errorf("%s: %w", name, err)
		}
		err = kerr.ErrorForCode(errorCodeOf(response))
		if err == nil {
			return response, nil
		}
		if !isAnyOf(err, markerErrors) || !Sleep(ctx, retryBackoff) {
			return response, fmt.Errorf("%s: %w", name, err)
		}
	}
}

// try sends a request of which only the error matters.
func (d *round) try(request kmsg.Request) error {
	_, err := d.send(request)
	return err
}

// errorCodeOf handles the responses to a trial's requests, which have at most one partition. A
// response that lacks its partition is no acceptance.
func errorCodeOf(response kmsg.Response) int16 {
	switch r := response.(type) {
	case *kmsg.ProduceResponse:
		if len(r.Topics) == 1 && len(r.Topics[0].Partitions) == 1 {
			return r.Topics[0].Partitions[0].ErrorCode
		}
	case *kmsg.AddPartitionsToTxnResponse:
		if len(r.Topics) == 1 && len(r.Topics[0].Partitions) == 1 {
			return r.Topics[0].Partitions[0].ErrorCode
		}
	case *kmsg.OffsetCommitResponse:
		if len(r.Topics) == 1 && len(r.Topics[0].Partitions) == 1 {
			return r.Topics[0].Partitions[0].ErrorCode
		}
	case *kmsg.TxnOffsetCommitResponse:
		if len(r.Topics) == 1 && len(r.Topics[0].Partitions) == 1 {
			return r.Topics[0].Partitions[0].ErrorCode
		}
	case *kmsg.OffsetFetchResponse:
		offsets, code := fetchedOffsets(r)
		if code != 0 || len(offsets) == 1 {
			return code
		}
	case *kmsg.DescribeTransactionsResponse:
		if len(r.TransactionStates) == 1 {
			return r.TransactionStates[0].ErrorCode
		}
	case *kmsg.InitProducerIDResponse:
		return r.ErrorCode
	case *kmsg.AddOffsetsToTxnResponse:
		return r.ErrorCode
	case *kmsg.EndTxnResponse:
		return r.ErrorCode
	case *kmsg.JoinGroupResponse:
		return r.ErrorCode
	case *kmsg.SyncGroupResponse:
		return r.ErrorCode
	case *kmsg.LeaveGroupResponse:
		return r.ErrorCode
	case *kmsg.HeartbeatResponse:
		return r.ErrorCode
	case *kmsg.ConsumerGroupHeartbeatResponse:
		return r.ErrorCode
	}
	return kerr.UnknownServerError.Code
}
