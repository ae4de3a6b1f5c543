package compare

import (
	"fmt"
	"slices"
	"strings"
)

// configUse names configs, or their prefixes, that a load uses if an arm meets a condition.
type configUse struct {
	prefixes string
	needs    string
	isMetBy  func(*Arm) bool
}

func (a *Arm) hasConsumers() bool { return a.Load.Groups > 0 || a.Load.BacklogAt > 0 }

func (a *Arm) hasClassicMembers() bool { return a.Load.Members > 0 && a.GroupProtocol != "consumer" }

// configUses has all configs that can change a result. The first entry that matches applies.
var configUses = []configUse{
	{"replica.selector.class", "consumers and several --zones", func(a *Arm) bool { return a.Zones > 1 && a.hasConsumers() }},
	{"fetch.", "a consumer", (*Arm).hasConsumers},
	{
		"group.initial.rebalance.delay.ms", "a classic or cooperative group, and a fault of its members that can leave it empty",
		func(a *Arm) bool { return a.hasClassicMembers() && slices.ContainsFunc(a.Load.Faults, isMemberFault) },
	},
	{
		"heartbeat.interval.ms session.timeout.ms group.min.session. group.max.session. group.max.size",
		"--members with the classic or cooperative protocol", (*Arm).hasClassicMembers,
	},
	{"group.consumer.", "--members and --group-protocol consumer", func(a *Arm) bool { return a.Load.Members > 0 && !a.hasClassicMembers() }},
	{"max.poll.records auto.commit.interval.ms offsets.topic. offsets.commit.", "--members", func(a *Arm) bool { return a.Load.Members > 0 }},
	{"transaction.", "--transactions", func(a *Arm) bool { return a.Load.Transactions > 0 }},
	{
		`linger.ms batch.size buffer.memory delivery.timeout.ms max.in.flight. enable.idempotence retry.backoff.
		durability min.insync.replicas unclean.leader. replica. broker.session. broker.heartbeat. controller.quorum. auto.leader.
		leader.imbalance. metadata.log. producer. message.max.bytes socket.request. max.connection max.incremental. connections.max.idle.
		memory. queued. client.state. journal. arena. tail.cache. read.cache. large.append. scrub. open.files. internal.log.
		log.segment. log.roll. log.flush. log.index. log.retention. log.initial. log.message.`,
		"", func(*Arm) bool { return true },
	},
}

// checkConfigIsUsed returns an error unless the load of one of the arms uses the config. A comparison
// would otherwise report that the config makes no difference.
func checkConfigIsUsed(text string, arms ...Arm) error {
	name, _, _ := strings.Cut(text, "=")
	i := slices.IndexFunc(configUses, func(use configUse) bool {
		return slices.ContainsFunc(strings.Fields(use.prefixes), func(prefix string) bool { return strings.HasPrefix(name, prefix) })
	})
	switch {
	case i < 0:
		return fmt.Errorf("%s has no effect, because no load uses its feature", name)
	case !slices.ContainsFunc(arms, func(a Arm) bool { return configUses[i].isMetBy(&a) }):
		return fmt.Errorf("%s has no effect on this load; it needs %s", name, configUses[i].needs)
	}
	return nil
}

// flagOfConfig has the configs that a flag replaces.
var flagOfConfig = map[string]string{
	"num.partitions": "partitions", "default.replication.factor": "replication-factor", "broker.rack": "zones", "client.rack": "zones",
	"request.timeout.ms": "request-timeout", "group.protocol": "group-protocol", "partition.assignment.strategy": "group-protocol",
	"transactional.id": "transactions", "isolation.level": "transactions", "acks": "acks",
}

func (a *Arm) checkConfigs() error {
	for _, text := range a.Configs {
		switch name, _, hasValue := strings.Cut(text, "="); {
		case !hasValue:
			return fmt.Errorf("--set %q is not KEY=VALUE", text)
		case flagOfConfig[name] != "":
			return fmt.Errorf("use --%s instead of %s", flagOfConfig[name], name)
		case strings.HasPrefix(name, "compression."):
			return fmt.Errorf("%s cannot be measured, because the values are zeros; give --record-bytes the compressed size", name)
		}
	}
	_, _, err := a.clients()
	return err
}
