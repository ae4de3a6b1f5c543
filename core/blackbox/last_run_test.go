package blackbox

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/core/task"
)

const month = 30 * 24 * time.Hour

// newLedgerCluster returns brokers with the configs as their own, and a topic t on all of them. Its
// one record is a month old.
func newLedgerCluster(t *testing.T, brokers int, configs ...config.Pair) *cluster {
	c := newNodes(t, 1, brokers, config.Pair{Name: "log.retention.check.interval.ms", Value: "1000"})
	for _, n := range c.nodes {
		n.configs, n.clockShift = configs, month
		n.start()
	}
	c.awaitAllReady()
	c.createReplicatedTopic("t", c.nodes[0], int16(brokers))
	if !c.produce("t", "entry") {
		t.Fatal("the record was rejected")
	}
	return c
}

// restartAllWith stops all nodes, and starts them with the configs as their own.
func (c *cluster) restartAllWith(configs ...config.Pair) {
	c.stop(c.nodes...)
	for _, n := range c.nodes {
		n.configs, n.logs, n.failures = configs, nil, nil
		n.start()
	}
}

// removeLastRun leaves the directory as release 0.9 would.
func (n *node) removeLastRun() {
	isDone := false
	e := n.machine.Start()
	e.Loop.Go("remove", func(t *task.Task) {
		if _, err := e.Disk.Remove("data/" + storage.LastRunFile).Wait(t); err != nil {
			n.cluster.t.Error(err)
		}
		_, _ = e.Disk.SyncDir("data").Wait(t)
		isDone = true
	})
	n.machine.Node.Poke()
	n.cluster.wait("the file is removed", func() bool { return isDone })
	n.crash(false)
}

// requireRejectedStart starts the stopped node twice, as a supervisor would.
func (n *node) requireRejectedStart(advice string) {
	n.cluster.t.Helper()
	for range 2 {
		n.failures = nil
		n.start()
		n.cluster.wait("the start ends", func() bool { return n.ready || len(n.failures) > 0 })
		if n.ready || !strings.Contains(n.failures[0], advice) {
			n.cluster.t.Fatalf("start of broker %d: got %q, want an error with %q", n.id, n.failures, advice)
		}
		n.crash(false)
	}
}

func (c *cluster) requireEntry() {
	c.t.Helper()
	c.awaitAllReady()
	c.advance(10 * time.Second)
	if got := c.consume("t"); len(got) != 1 {
		c.t.Fatalf("records: got %q, want one", got)
	}
}

func (c *cluster) awaitExpiry() {
	c.t.Helper()
	c.awaitAllReady()
	c.wait("the record expires", func() bool { return c.leader("t").log("t").Start() > 0 })
}

func TestAbsentRetentionKeepsItsValue(t *testing.T) {
	for _, brokers := range []int{1, 3} {
		t.Run(fmt.Sprint(brokers), func(t *testing.T) {
			c := newLedgerCluster(t, brokers, config.Pair{Name: "log.retention.hours", Value: "-1"})
			c.skip(month) // the default would now delete the record
			for range 2 {
				c.restartAllWith()
				c.requireEntry()
			}
			n := c.nodes[0]
			const advice = "log.retention.hours=-1 is no longer set, and is kept from an earlier start; " +
				"set it again or, to give it up, start once with --set log.retention.hours=168"
			if !slices.ContainsFunc(n.logs, func(line string) bool { return strings.Contains(line, advice) }) {
				t.Errorf("log: got %q, want %q", n.logs, advice)
			}
			response := c.request(n, &protocol.DescribeConfigsRequest{Resources: []protocol.DescribeConfigsResource{
				{ResourceType: config.ResourceBroker, ResourceName: "1", ConfigurationKeys: []string{"log.retention.hours"}},
			}}).(*protocol.DescribeConfigsResponse)
			if got := response.Results[0].Configs[0]; got.Value.Value != "-1" || got.ConfigSource != int8(config.SourceBroker) {
				t.Errorf("described: got %+v, want the static value -1", got)
			}
			c.restartAllWith(config.Pair{Name: "log.retention.hours", Value: "168"})
			c.awaitExpiry()
		})
	}
}

func TestReplacedDiskWithoutTheRetentionDeletesNothing(t *testing.T) {
	c := newLedgerCluster(t, 3, config.Pair{Name: "log.retention.hours", Value: "-1"})
	c.skip(month)
	n := c.leader("t")
	n.crash(true)
	n.machine.ReplaceDisk(disk)
	n.configs = nil
	n.start()
	c.awaitAllReady()
	c.wait("the broker leads again", func() bool { return c.leader("t") == n })
	c.requireEntry()
}

// startAsOldRelease starts a dedicated controller, and a broker with the configs whose registrations
// have no record of its run, like those of release 0.9.
func startAsOldRelease(t *testing.T, configs ...config.Pair) (*cluster, *node) {
	c := newNodes(t, 1, 2, config.Pair{Name: "controller.quorum.voters", Value: "1@n0:9093"},
		config.Pair{Name: "process.roles", Value: "broker"}, config.Pair{Name: "log.retention.check.interval.ms", Value: "1000"})
	voter, n := c.nodes[0], c.nodes[1]
	voter.setConfig("process.roles", "controller")
	voter.setConfig("listeners", "CONTROLLER://n0:9093")
	n.configs, n.clockShift, voter.clockShift = configs, month, month
	n.network = func(network env.Network) env.Network { return rewritingNetwork{network, n, dropRegisteredRun} }
	voter.start()
	n.start()
	c.awaitAllReady()
	return c, n
}

func TestFirstStartAfterAnOldReleaseKeepsItsSASLListener(t *testing.T) {
	c, n := startAsOldRelease(t, config.Pair{Name: "admin.password", Value: "long enough to be a password"},
		config.Pair{Name: "listener.security.protocol.map", Value: "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT"})
	c.restartWith(n, (*node).removeLastRun)
	c.stop(n)
	n.removeLastRun()
	n.configs = nil
	n.requireRejectedStart("start once with --set security.downgrade=authentication")
}

func TestFirstStartWithoutARecordKeepsOverdueRecords(t *testing.T) {
	sample := config.Pair{Name: "log.retention.hours", Value: "168", Origin: config.Origin{Source: config.FromFile}}
	for _, left := range [][]config.Pair{nil, {sample}} {
		c, n := startAsOldRelease(t, config.Pair{Name: "log.retention.ms", Value: "-1"})
		c.createReplicatedTopic("t", n, 1)
		if !c.produce("t", "entry") {
			t.Fatal("the record was rejected")
		}
		c.stop(n)
		n.removeLastRun()
		n.configs = left
		n.requireRejectedStart("had kept for 30 days; restore the earlier config or, to delete them, start once with --set log.retention.hours=168")
		n.configs = append(n.configs, config.Pair{Name: sample.Name, Value: sample.Value, Origin: config.Origin{Source: config.FromFlag}})
		n.start()
		c.awaitExpiry()
	}
}

func TestFirstStartWithoutARecordSparesABackfill(t *testing.T) {
	c := newLedgerCluster(t, 1, config.Pair{Name: "log.retention.ms", Value: "-1"})
	n := c.nodes[0]
	n.machine.Disk.Wall = func() env.Timestamp { return env.Timestamp(month.Milliseconds()) } // dates the files
	if !c.produce("t", "entry") {
		t.Fatal("the record was rejected")
	}
	c.stop(n)
	n.removeLastRun()
	const retention = 10 * time.Minute
	n.configs = []config.Pair{{Name: "log.retention.minutes", Value: "10", Origin: config.Origin{Source: config.FromFile}}}
	n.start()
	for range 2 {
		c.awaitAllReady()
		if c.advance(retention / 4); len(c.consume("t")) != 2 {
			t.Fatal("the records have expired")
		}
		c.restartWith(n, func(*node) {})
	}
	c.advance(retention / 2)
	c.awaitExpiry()
}

var authorizerConfigs = []config.Pair{
	{Name: "authorizer.class.name", Value: config.StandardAuthorizer}, {Name: "super.users", Value: "User:ANONYMOUS"},
}

func (c *cluster) allowAnnToRead(at *node) protocol.AclCreationResult {
	return c.request(at, &protocol.CreateAclsRequest{Creations: []protocol.AclCreation{{
		ResourceType: 2, ResourceName: "t", ResourcePatternType: 3, Principal: "User:ann", Host: "*", Operation: 3, PermissionType: 3,
	}}}).(*protocol.CreateAclsResponse).Results[0]
}

// newPartlyAuthorizingCluster returns three running nodes, and the last of them, which has the
// roles and lacks the authorizer that the others have gained.
func newPartlyAuthorizingCluster(t *testing.T, roles string) (*cluster, *node) {
	c := newNodes(t, 1, 3)
	lacking := c.nodes[2]
	if lacking.setConfig("process.roles", roles); roles == "controller" {
		lacking.setConfig("listeners", "CONTROLLER://n2:9093")
	}
	for _, n := range c.nodes {
		n.start()
	}
	c.awaitAllReady()
	for _, n := range c.nodes[:2] {
		c.restartWith(n, func(n *node) { n.configs = authorizerConfigs })
	}
	return c, lacking
}

func TestACLsAreRejectedWhileABrokerLacksTheAuthorizer(t *testing.T) {
	c, n := newPartlyAuthorizingCluster(t, "broker,controller")
	if got := c.allowAnnToRead(c.nodes[0]); got.ErrorCode != protocol.ErrSecurityDisabled ||
		!strings.Contains(got.ErrorMessage.Value, "broker 3 has no authorizer") {
		t.Fatalf("got %+v, want an error that names broker 3", got)
	}
	// A consent that is given before there are ACLs does not cover them.
	without := slices.Clone(n.configs)
	c.restartWith(n, func(n *node) { n.setConfig("security.downgrade", "authorization") })
	c.stop(n)
	c.wait("the ACL is accepted", func() bool { return c.allowAnnToRead(c.nodes[0]).ErrorCode == protocol.ErrNone })
	n.requireRejectedStart("start once with --set security.downgrade=authorization")
	n.configs = append(n.configs, config.Pair{Name: "security.downgrade", Value: "authorization", Origin: config.Origin{Source: config.FromFlag}})
	n.start()
	c.awaitAllReady()
	for range 2 {
		c.restartWith(n, func(n *node) { n.configs = without })
	}
}

func TestControllerWithoutTheAuthorizerNeverRunsBesideACLs(t *testing.T) {
	c, n := newPartlyAuthorizingCluster(t, "controller")
	isActive := func() bool { return c.activeController() == n }
	for i := 0; !isActive(); i++ {
		if i == 20 {
			t.Fatal("the controller was never elected")
		}
		c.restartWith(c.activeController(), func(*node) {})
	}
	if got := c.allowAnnToRead(c.nodes[0]); !strings.Contains(got.ErrorMessage.Value, "the active controller has no authorizer") {
		t.Fatalf("got %+v, want an error that names the controller", got)
	}
	c.restartWith(n, func(*node) {})
	if got := c.allowAnnToRead(c.nodes[0]); got.ErrorCode != protocol.ErrNone {
		t.Fatalf("with a standby controller: got %+v", got)
	}
	c.wait("the standby stops", func() bool { return len(n.failures) > 0 })
	if !strings.Contains(n.failures[0], "set authorizer.class.name") {
		t.Errorf("failure: got %q, want the authorizer", n.failures)
	}
}

func TestDirectoryWithoutARecordTakesItFromTheCluster(t *testing.T) {
	configs := []config.Pair{{Name: "log.cleanup.policy", Value: "compact"}, {Name: "offsets.retention.minutes", Value: "99999"}}
	for _, name := range []string{"replaced disk", "new broker", "release 0.9"} {
		t.Run(name, func(t *testing.T) {
			c := newNodes(t, 1, 2, config.Pair{Name: "controller.quorum.voters", Value: "1@n0:9093"})
			voter, n := c.nodes[0], c.nodes[1]
			voter.configs = slices.Concat(configs, authorizerConfigs)
			if name == "release 0.9" { // its registrations have no record, and that of a voter cannot be rewritten
				voter.setConfig("process.roles", "controller")
				voter.setConfig("listeners", "CONTROLLER://n0:9093")
				n.network = func(network env.Network) env.Network { return rewritingNetwork{network, n, dropRegisteredRun} }
			}
			voter.start()
			c.wait("the voter is ready", func() bool { return voter.ready })
			role := []config.Pair{{Name: "process.roles", Value: "broker"}}
			if name != "new broker" {
				n.configs = slices.Concat(role, configs, authorizerConfigs)
				n.start()
				c.awaitAllReady()
				c.stop(n)
				n.removeLastRun()
			}
			if name == "replaced disk" {
				n.machine.ReplaceDisk(disk)
			}
			n.configs = role
			n.requireRejectedStart("start once with --set security.downgrade=authorization")
			n.configs = slices.Concat(role, authorizerConfigs)
			n.start()
			c.awaitAllReady()
			for range 2 {
				s := n.broker.Settings()
				if got := fmt.Sprint(s.List("log.cleanup.policy"), s.Int("offsets.retention.minutes")); got != "[compact] 99999" {
					t.Errorf("cleanup policy and offset retention: got %s, want those of the cluster", got)
				}
				c.restartWith(n, func(*node) {})
			}
		})
	}
}

func dropRegisteredRun(_ string, m protocol.Message) {
	if m, ok := m.(*protocol.BrokerRegistrationRequest); ok {
		m.Features = slices.DeleteFunc(m.Features, func(f protocol.BrokerRegistrationFeature) bool {
			return f.Name == "authorizer.class.name" || strings.HasPrefix(f.Name, "last-run")
		})
	}
}

func TestAddedOpenListenerRejectsTheStart(t *testing.T) {
	for _, hasRecord := range []bool{true, false} {
		c := newNodes(t, 1, 1,
			config.Pair{Name: "listener.security.protocol.map", Value: "PLAINTEXT:SASL_PLAINTEXT,OPEN:PLAINTEXT,CONTROLLER:PLAINTEXT"},
			config.Pair{Name: "admin.password", Value: "long enough to be a password"})
		n := c.nodes[0]
		n.start()
		c.awaitAllReady()
		c.stop(n)
		if !hasRecord {
			n.removeLastRun()
		}
		n.setConfig("listeners", "PLAINTEXT://n0:9092,OPEN://n0:9094,CONTROLLER://n0:9093")
		n.requireRejectedStart("on the listener OPEN://n0:9094")
		n.setConfig("security.downgrade", "authentication")
		n.start()
		c.awaitAllReady()
	}
}

func TestAbsentAuthorizerRejectsTheStart(t *testing.T) {
	for _, name := range []string{"no ACL yet", "empty value", "no record", "replaced disk"} {
		t.Run(name, func(t *testing.T) {
			c := newNodes(t, 1, 3)
			for _, n := range c.nodes {
				n.configs = authorizerConfigs
				n.start()
			}
			c.awaitAllReady()
			n := c.nodes[2]
			if name != "no ACL yet" {
				c.allowAnnToRead(n)
			}
			c.stop(n)
			n.configs = nil
			switch name {
			case "empty value":
				n.setConfig("authorizer.class.name", "")
			case "no record":
				n.removeLastRun()
			case "replaced disk":
				n.machine.ReplaceDisk(disk)
			}
			n.requireRejectedStart("start once with --set security.downgrade=authorization")
			n.setConfig("security.downgrade", "authorization")
			n.start()
			c.awaitAllReady()
			c.restartWith(n, func(n *node) { n.configs = nil })
		})
	}
}

func TestAbsentAuthenticationRejectsTheStart(t *testing.T) {
	for _, hasRecord := range []bool{true, false} {
		c := newNodes(t, 1, 1)
		n := c.nodes[0]
		n.setConfig("listener.security.protocol.map", "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT")
		n.setConfig("admin.password", "long enough to be a password")
		n.start()
		c.awaitAllReady()
		c.stop(n)
		if !hasRecord {
			n.removeLastRun()
		}
		n.configs = nil
		n.requireRejectedStart("start once with --set security.downgrade=authentication")
		n.setConfig("security.downgrade", "authentication")
		n.start()
		c.awaitAllReady()
		c.restartWith(n, func(n *node) { n.configs = nil })
	}
}

func TestClockOfASingleBrokerDeletesNothingAtOnce(t *testing.T) {
	const retention = 20 * time.Minute
	jumps := map[string]func(*cluster, *node){
		"running": func(_ *cluster, n *node) { n.clockShift = month },
		"stopped": func(c *cluster, n *node) { c.restartWith(n, func(n *node) { n.clockShift = month }) },
		"crashed": func(_ *cluster, n *node) {
			n.crash(true)
			n.clockShift = month
			n.start()
		},
		"no record": func(c *cluster, n *node) {
			c.restartWith(n, func(n *node) {
				n.removeLastRun()
				n.clockShift = month
			})
		},
	}
	for name, jump := range jumps {
		t.Run(name, func(t *testing.T) {
			c := newNodes(t, 1, 1,
				config.Pair{Name: "log.retention.ms", Value: fmt.Sprint(retention.Milliseconds())},
				config.Pair{Name: "offsets.retention.minutes", Value: "20"},
				config.Pair{Name: "offsets.topic.num.partitions", Value: "1"},
				config.Pair{Name: "offsets.retention.check.interval.ms", Value: "5000"},
				config.Pair{Name: "log.retention.check.interval.ms", Value: "5000"})
			n := c.nodes[0]
			n.clockShift = -1000 * time.Second // the record's timestamp of 0 is then the present
			n.start()
			c.awaitAllReady()
			c.createReplicatedTopic("t", n, 1)
			c.produce("t", "entry")
			c.wait("the offset is committed", func() bool { return c.commitFirstOffset(n) })
			jump(c, n)
			c.awaitAllReady()
			c.advance(retention / 2)
			c.restartWith(n, func(*node) {}) // the uptime adds up
			if c.requireEntry(); !c.hasCommittedOffset(n) {
				t.Fatal("the committed offset has expired")
			}
			c.advance(retention / 2)
			c.awaitExpiry()
			c.wait("the offset expires", func() bool { return !c.hasCommittedOffset(n) })
		})
	}
}

// If the correction were not saved, the outage would pass for the earlier step of the clock.
func TestCrashAfterACorrectedClockDeletesNothingEarly(t *testing.T) {
	c := newNodes(t, 1, 1,
		config.Pair{Name: "offsets.retention.minutes", Value: "20"},
		config.Pair{Name: "offsets.topic.num.partitions", Value: "1"},
		config.Pair{Name: "offsets.retention.check.interval.ms", Value: "5000"})
	n := c.nodes[0]
	n.start()
	c.awaitAllReady()
	c.createReplicatedTopic("t", n, 1)
	n.clockShift = month
	c.advance(15 * time.Minute)
	c.restartWith(n, func(n *node) { n.clockShift = 0 })
	c.awaitAllReady()
	c.wait("the offset is committed", func() bool { return c.commitFirstOffset(n) })
	n.crash(true)
	n.clockShift = 2 * month
	n.start()
	c.awaitAllReady()
	if c.advance(15 * time.Minute); !c.hasCommittedOffset(n) {
		t.Error("the committed offset has expired after 15 of its 20 minutes")
	}
}

func (c *cluster) commitFirstOffset(n *node) bool {
	c.request(n, &protocol.FindCoordinatorRequest{CoordinatorKeys: []string{"g"}})
	m := protocol.NewOffsetCommitRequest()
	m.GroupId, m.GenerationIdOrMemberEpoch = "g", -1
	m.Topics = []protocol.OffsetCommitRequestTopic{{
		Name: "t", Partitions: []protocol.OffsetCommitRequestPartition{{CommittedOffset: 1, CommittedLeaderEpoch: -1}},
	}}
	return c.requestVersion(n, 9092, m, 8).(*protocol.OffsetCommitResponse).Topics[0].Partitions[0].ErrorCode == protocol.ErrNone
}

func (c *cluster) hasCommittedOffset(n *node) bool {
	m := &protocol.OffsetFetchRequest{GroupId: "g", Topics: []protocol.OffsetFetchRequestTopic{{Name: "t", PartitionIndexes: []int32{0}}}}
	response := c.requestVersion(n, 9092, m, 7).(*protocol.OffsetFetchResponse)
	return response.ErrorCode != protocol.ErrNone || response.Topics[0].Partitions[0].CommittedOffset == 1
}

func TestClockOfASingleBrokerRemovesNoTombstone(t *testing.T) {
	c := newCluster(t, 1, 1,
		config.Pair{Name: "log.cleaner.backoff.ms", Value: "1000"}, config.Pair{Name: "journal.checkpoint.bytes", Value: "65536"})
	n := c.nodes[0]
	c.awaitAllReady()
	c.request(n, protocoltest.CreateTopic("t", 1, 1, "cleanup.policy", "compact", "delete.retention.ms", "300000",
		"internal.segment.bytes", "16384", "min.cleanable.dirty.ratio", "0"))
	write := func(key string, value []byte) {
		b := record.NewBuilder(nil, 0, -1)
		b.Append(0, []byte(key), value)
		c.request(n, protocoltest.Produce(c.leader("t").partition("t").TopicID, 0, b.Finish(0), time.Second))
	}
	compactAndFindTombstone := func() bool {
		end := n.log("t").End()
		for range 12 {
			write("filler", []byte(strings.Repeat("x", 10000)))
		}
		c.wait("the log is compacted", func() bool { return n.log("t").CleanEnd() > end })
		return slices.Contains(c.consume("t"), "")
	}
	write("deleted", nil)
	compactAndFindTombstone()
	if n.clockShift = month; !compactAndFindTombstone() {
		t.Fatal("the jump has removed the tombstone")
	}
	if c.advance(5 * time.Minute); compactAndFindTombstone() {
		t.Fatal("the tombstone has outlived delete.retention.ms of uptime")
	}
}
