package workload

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Cleanup deletes the topics, groups and group configs of the run. The error names what is left.
// Kafka has no request that deletes a transactional ID; those expire.
func (r *Recorder) Cleanup(ctx context.Context) error {
	admin := kadm.NewClient(r.admin)
	results, pending := make(chan error), 0
	remove := func(what string, key kmsg.Key, attempt func(context.Context) error) {
		pending++
		go func() {
			err := r.retry(ctx, func(ctx context.Context) error {
				if err := r.requireVersion(key, 0); err != nil {
					return err
				}
				err := attempt(ctx)
				if errors.Is(err, kerr.UnknownTopicOrPartition) || errors.Is(err, kerr.GroupIDNotFound) {
					return nil
				}
				return asUnsupported(err)
			})
			if err != nil {
				err = fmt.Errorf("%s was not deleted: %w", what, err)
			}
			results <- err
		}()
	}
	for group := range r.createdGroups {
		remove("group "+group, kmsg.DeleteGroups, func(ctx context.Context) error {
			_, err := admin.DeleteGroup(ctx, group)
			return err
		})
	}
	if r.share.isConfigured {
		remove("the config of group "+r.name(ShareGroups), kmsg.IncrementalAlterConfigs, func(ctx context.Context) error {
			return r.alterShareConfigs(ctx, kmsg.IncrementalAlterConfigOpDelete)
		})
	}
	for topic := range r.createdTopics {
		remove("topic "+topic, kmsg.DeleteTopics, func(ctx context.Context) error {
			_, err := admin.DeleteTopic(ctx, topic)
			return err
		})
	}
	var err error
	for range pending {
		err = errors.Join(err, <-results)
	}
	return err
}
