package excuse

import (
	"strings"
	"testing"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/task"
)

const second = task.Instant(time.Second)

// newTable returns a table at the given time, for a cluster in which only broker 3 is a voter.
func newTable(now *task.Instant) *Table {
	return New(func() task.Instant { return *now }, func(id int32) bool { return id == 3 })
}

func TestExcuseIsBoundToPlaceTimeAndCode(t *testing.T) {
	const notCoordinator, loading = protocol.ErrNotCoordinator, protocol.ErrCoordinatorLoadInProgress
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
		{"the rule's code", Paused, Place{Broker: 1}, CoordinatorError, loading, 19, true},
		{"another code", Paused, Place{Broker: 1}, CoordinatorError, notCoordinator, 19, false},
		{"no quiet window", LateMessage, Place{3, 2}, ClientStall, 0, 19, true},
		{"a quiet window", Paused, Place{Broker: 1}, ClientStall, 0, 21, false},
		{"a minority that stays down", Down, Place{Broker: 2}, ClientStall, 0, 19, false},
		{"a full journal is no fault", JournalFull, Place{Broker: 1}, RequestTimeout, 0, 19, false},
		{"a remote read", StoreError, Place{Broker: 1}, RemoteReadError, protocol.ErrKafkaStorageError, 19, true},
		{"another broker's store", StoreError, Place{Broker: 2}, RemoteReadError, protocol.ErrKafkaStorageError, 19, false},
		{"the store and a local read", StoreError, Place{Broker: 1}, StorageError, protocol.ErrKafkaStorageError, 19, false},
		{"the store and a producer", SlowStore, Place{Broker: 1}, ClientStall, 0, 19, false},
		{"a link to a voter", LostMessage, Place{3, 1}, LeaderChange, 0, 19, true},
		{"a link to another broker", LostMessage, Place{2, 1}, LeaderChange, 0, 19, false},
		{"a link to clients", LostMessage, Place{1, Clients}, LeaderChange, 0, 19, false},
		{"an own link to clients", LostMessage, Place{1, Clients}, MemberRemoved, 0, 19, true},
		{"the whole cluster", Outage, Place{}, LeaderChange, 0, 19, true},
		{"a partition of an own link", Partition, Place{2, 1}, LeaderChange, 0, 19, true},
		{"a partition of another link", Partition, Place{2, Clients}, MemberRemoved, 0, 19, false},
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
