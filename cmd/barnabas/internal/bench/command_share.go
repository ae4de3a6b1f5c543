package main

import (
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
)

// coordinatorPause is how long to wait until a group's coordinator is asked again.
const coordinatorPause = 200 * time.Millisecond

// beginBenchGroup has a new share group begin with the first record there is. One that is there is somebody's.
func (s *session) beginBenchGroup(name string) error {
	if all, err := s.admin.DescribeGroups(s.ctx, name); err == nil && all[name].Err == nil && all[name].State != "Dead" {
		return errors.New("it is there already: take a name that nobody uses")
	}
	for begun := time.Now(); ; {
		described, err := s.admin.DescribeShareGroups(s.ctx, name)
		if err == nil {
			err = described[name].Err
		}
		if err == nil {
			return errors.New("it is there already: take a name that nobody uses")
		}
		if errors.Is(err, kerr.GroupIDNotFound) {
			break
		}
		if !kerr.IsRetriable(err) || time.Since(begun) > clientPatience || s.ctx.Err() != nil { // a new cluster makes the topic of its groups first
			return refusal(err, "")
		}
		time.Sleep(coordinatorPause)
	}
	return s.setStartOfShares(name, "earliest")
}

// removeBenchGroup deletes the group and its setting.
func (p *program) removeBenchGroup(s *session, name string) {
	ctx, cancel := detached(s.ctx)
	defer cancel()
	own := *s
	own.ctx = ctx
	_, err := s.admin.DeleteGroup(ctx, name)
	if errors.Is(err, kerr.GroupIDNotFound) {
		err = nil
	}
	if err = errors.Join(err, own.setStartOfShares(name, "")); err != nil {
		p.say("warning: share group %s is left: %v", name, err)
	}
}
