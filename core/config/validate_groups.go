package config

import (
	"errors"
	"fmt"
)

// checkGroups validates the group defaults as Kafka does: each against its bounds, and each
// heartbeat interval against its session timeout.
func (s *Settings) checkGroups() error {
	var errs []error
	for _, row := range groupTable {
		if row.Broker == "" {
			continue
		}
		if n := s.values[rowIndex(row.Broker)].number; row.clamp(s, n) != n {
			errs = append(errs, fmt.Errorf("%s %s", s.describe(row.Broker), row.describeBounds(s)))
		}
	}
	for _, kind := range []string{"consumer", "share", "streams"} {
		session, heartbeat := "group."+kind+".session.timeout.ms", "group."+kind+".heartbeat.interval.ms"
		if s.Duration(heartbeat) >= s.Duration(session) {
			errs = append(errs, fmt.Errorf("%s must be less than %s, or sessions would expire between heartbeats",
				s.describe(heartbeat), s.describe(session)))
		}
	}
	if len(s.List("group.consumer.assignors")) == 0 {
		errs = append(errs, fmt.Errorf("%s is empty: use uniform, range or both", s.describe("group.consumer.assignors")))
	}
	return errors.Join(errs...)
}
