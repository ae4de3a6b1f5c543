package workload

import (
	"context"
	"errors"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A probe tries one operation of a workload before the load, because a cluster may advertise a
// request and yet deny it. Probes write only records with endID, which the history omits.

const probeSuffix = "-probe"

// denials are the errors by which a correct cluster restricts its clients.
var denials = []error{
	kerr.ClusterAuthorizationFailed, kerr.GroupAuthorizationFailed, kerr.TopicAuthorizationFailed,
	kerr.TransactionalIDAuthorizationFailed, kerr.InvalidRequest, kerr.InvalidSessionTimeout,
	kerr.InvalidTransactionTimeout, kerr.PolicyViolation, kerr.UnsupportedAssignor,
	kerr.UnsupportedForMessageFormat, kerr.UnsupportedVersion,
}

func asUnsupported(err error) error {
	if isAnyOf(err, denials) {
		return unsupportedError{err}
	}
	return err
}

// probeProducers falls back to producers without idempotence.
func (r *Recorder) probeProducers(ctx context.Context) error {
	err := r.requireVersion(kmsg.InitProducerID, 0)
	if err == nil {
		err = r.probeTopic(ctx, r.plain[0])
	}
	if isUnsupported(err) {
		r.OmittedChecks[idempotence] = err.Error()
		return r.probeTopic(ctx, r.plain[0], kgo.DisableIdempotentWrite())
	}
	return err
}

// probeTopic writes a record, and sends a Fetch request.
func (r *Recorder) probeTopic(ctx context.Context, p *partition, options ...kgo.Opt) error {
	return asUnsupported(r.withClient(ctx, func(client *kgo.Client) error {
		if err := client.ProduceSync(ctx, p.newRecord(endID)).FirstErr(); err != nil {
			return err
		}
		return r.probeFetch(ctx, p)
	}, options...))
}

func (r *Recorder) probeFetch(ctx context.Context, p *partition) error {
	r.sampleMetadata(ctx)
	_, err := r.fetch(ctx, &cursor{partition: p})
	return err
}

// probeGroup consumes the record of probeProducers, and commits it. It has a group of its own,
// because the history's groups must start without offsets.
func (r *Recorder) probeGroup(ctx context.Context, workload string) error {
	group := r.name(workload) + probeSuffix
	r.createdGroups[group] = true
	err := r.withClient(ctx, func(consumer *kgo.Client) error {
		fetches := consumer.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return err
		}
		r.screen(r.plain[0], fetches.Records())
		return consumer.CommitUncommittedOffsets(ctx)
	}, r.groupOptions(workload, group)...)
	if errors.Is(err, kerr.GroupAuthorizationFailed) {
		delete(r.createdGroups, group)
	}
	return asUnsupported(err)
}

// probeTransaction commits a transaction. That of ExactlyOnce includes the initial offsets.
func (r *Recorder) probeTransaction(ctx context.Context, p *partition) error {
	t := &transactor{Recorder: r, id: p.topic + probeSuffix}
	return asUnsupported(r.withClient(ctx, func(client *kgo.Client) error {
		if err := client.BeginTransaction(); err != nil {
			return err
		}
		if err := client.ProduceSync(ctx, p.newRecord(endID)).FirstErr(); err != nil {
			return err
		}
		if p.workload == ExactlyOnce {
			if err := t.commitInputs(ctx, client, inputBatch{from: r.initialOffsets(), to: r.initialOffsets()}); err != nil {
				return err
			}
			r.createdGroups[r.name(ExactlyOnce)] = true
		}
		if err := client.EndTransaction(ctx, kgo.TryCommit); err != nil {
			return err
		}
		return r.probeFetch(ctx, p)
	}, t.options()...))
}

// probeShareGroup sends the heartbeat of an unknown member, and fails only if that is denied. A real
// member would acquire records outside the history.
func (r *Recorder) probeShareGroup(ctx context.Context) error {
	request := kmsg.NewPtrShareGroupHeartbeatRequest()
	request.GroupID, request.MemberID, request.MemberEpoch = r.name(ShareGroups), "probe", 1
	response, err := request.RequestWith(ctx, r.admin)
	if err != nil {
		return asUnsupported(err)
	}
	err = kerr.ErrorForCode(response.ErrorCode)
	if isAnyOf(err, []error{kerr.GroupAuthorizationFailed, kerr.UnsupportedVersion}) {
		return unsupportedError{err}
	}
	return r.requireVersion(kmsg.DescribeShareGroupOffsets, 0)
}
