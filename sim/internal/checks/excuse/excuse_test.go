package excuse

import (
	"strings"
	"testing"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/task"
)

const second = task.Instant(time.Second)

// newTable returns a table at the given time.
func newTable(now *task.Instant) *Table {
	return New(func() task.Instant { return *now })
}

func TestExcuseIsBoundToPlaceTimeAndCode(t *testing.T) {
	const notCoordinator, timedOut = protocol.ErrNotCoordinator, protocol.ErrRequestTimedOut
	for _, c := range []struct {
		name  string
		cause Cause // ends at 20 s
		at    Place
		check Check // asked about broker 1
		code  protocol.Error
		since task.Instant
		want  bool
	}{
		{"during the request", Stopping, Place{Broker: 1}, CoordinatorError, notCoordinator, 19, true},
		{"before the request", Stopping, Place{Broker: 1}, CoordinatorError, notCoordinator, 21, false},
		{"another broker", DiskFull, Place{Broker: 2}, CoordinatorError, notCoordinator, 19, false},
		{"within the grace period", DiskFull, Place{Broker: 1}, CoordinatorError, notCoordinator, 29, true},
		{"after the grace period", DiskFull, Place{Broker: 1}, CoordinatorError, notCoordinator, 31, false},
		{"the rule's code", Paused, Place{Broker: 1}, RemoteReadError, timedOut, 19, true},
		{"another code", Paused, Place{Broker: 1}, RemoteReadError, 0, 19, false},
		{"a remote read", StoreError, Place{Broker: 1}, RemoteReadError, protocol.ErrKafkaStorageError, 19, true},
		{"another broker's store", StoreError, Place{Broker: 2}, RemoteReadError, protocol.ErrKafkaStorageError, 19, false},
		{"the store and a local read", StoreError, Place{Broker: 1}, StorageError, protocol.ErrKafkaStorageError, 19, false},
		{"another corrupt log", Corruption, Place{Broker: 1}, PartitionStorageError, protocol.ErrKafkaStorageError, 19, false},
		{"a directory's first transaction", FormatChange, Place{Broker: 1}, SlowTransaction, 0, 19, true},
		{"a remote cache that is held", RemoteReadQueue, Place{Broker: 1}, RemoteReadQueued, 0, 19, true},
		{"an own link", Partition, Place{Broker: 2, Peer: 1}, ShareSessionReplaced, 0, 19, true},
		{"another link", Partition, Place{Broker: 2, Peer: Clients}, ShareSessionReplaced, 0, 19, false},
	} {
		now := 20 * second
		table := newTable(&now)
		table.Record(c.cause, c.at, now)
		now = 40 * second
		if got := table.Excuses(c.check, c.code, c.since*second, 1); got != c.want {
			t.Errorf("%s: got %t, want %t", c.name, got, c.want)
		}
	}
}

func TestImpairedLeaderMustLogThatItGivesWay(t *testing.T) {
	now := 20 * second
	table := newTable(&now)
	table.Record(Impaired, Place{Broker: 1}, now)
	table.Record(GivesWay, Place{Broker: 1}, 10*second)
	table.Record(GivesWay, Place{Broker: 2}, now)
	for _, c := range []struct {
		name   string
		broker int32
		since  task.Instant
		want   bool
	}{
		{"the fault and the log line", 1, 9, true},
		{"only the fault", 1, 11, false},
		{"only the log line", 2, 9, false},
	} {
		if got := table.Excuses(LeaderError, protocol.ErrNotLeaderOrFollower, c.since*second, c.broker); got != c.want {
			t.Errorf("%s: got %t, want %t", c.name, got, c.want)
		}
	}
}

func TestCounts(t *testing.T) {
	now := 5 * second
	table := newTable(&now)
	table.Record(Stopping, Place{Broker: 1}, 3600*second)
	table.End(Disruption, Place{Broker: 1})
	table.Examine(LeaderError, true, 4*second, 1)
	table.Examine(LeaderError, true, 6*second, 1)
	table.Examine(LeaderError, false, 6*second, 1)
	table.Excuses(LeaderError, protocol.ErrNotLeaderOrFollower, 4*second, 1)
	if c := table.counts[LeaderError.String()]; c.Evaluated != 3 || c.Enforced != 1 || c.Excused["stopping"] != 1 {
		t.Errorf("got %+v, want 3 evaluated, 1 enforced, 1 excused by stopping", c)
	}
	if want := "stopping at broker 1 from 5s until 5s"; table.String() != want {
		t.Errorf("got %q, want %q", table, want)
	}
}

func TestEveryCauseHasAName(t *testing.T) {
	if names := len(strings.Fields(causeNames)); Cause(1)<<(names-1) != VoterChange {
		t.Errorf("%d names do not match the causes", names)
	}
}
