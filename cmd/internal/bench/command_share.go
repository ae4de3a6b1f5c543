package bench

import (
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/cmd/internal/configs"
)

// coordinatorRetryInterval is the backoff between requests to an unavailable group coordinator.
const coordinatorRetryInterval = 200 * time.Millisecond

// createShareGroup configures a new share group to start at the earliest offset. It fails if the
// group exists, because it may be in use.
func createShareGroup(s *client.Session, name string) error {
	if all, err := s.Admin.DescribeGroups(s.Ctx, name); err == nil && all[name].Err == nil && all[name].State != "Dead" {
		return errors.New("the group already exists; choose an unused name")
	}
	for startTime := time.Now(); ; {
		described, err := s.Admin.DescribeShareGroups(s.Ctx, name)
		if err == nil {
			err = described[name].Err
		}
		if err == nil {
			return errors.New("the group already exists; choose an unused name")
		}
		if errors.Is(err, kerr.GroupIDNotFound) {
			break
		}
		// a new cluster first creates __consumer_offsets
		if !kerr.IsRetriable(err) || time.Since(startTime) > client.RetryTimeout || s.Ctx.Err() != nil {
			return client.BrokerError(err, "")
		}
		time.Sleep(coordinatorRetryInterval)
	}
	return configs.SetShareAutoOffsetReset(s, name, "earliest")
}

// deleteShareGroup deletes the group and its share.auto.offset.reset config.
func deleteShareGroup(p *cli.Program, s *client.Session, name string) {
	ctx, cancel := client.CleanupContext(s.Ctx)
	defer cancel()
	own := &client.Session{Client: s.Client, Admin: s.Admin, Ctx: ctx}
	_, err := s.Admin.DeleteGroup(ctx, name)
	if errors.Is(err, kerr.GroupIDNotFound) {
		err = nil
	}
	if err = errors.Join(err, configs.SetShareAutoOffsetReset(own, name, "")); err != nil {
		p.Logf("warning: could not delete share group %s: %v", name, err)
	}
}
