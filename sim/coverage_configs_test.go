package sim

import (
	"slices"
	"testing"
	"time"

	"barnabas/core/config"
	"barnabas/sim/internal/workload/admin"
)

// configsNotGenerated lists the broker configs that affect behavior but that no generated plan
// sets, each with the reason.
var configsNotGenerated = map[string]string{
	"node.id": "the topology decides", "log.dirs": "the simulator gives each broker its folder", "listeners": "the simulator gives each broker its address",
	"advertised.listeners": "of names that the simulated network does not have", "listener.security.protocol.map": "there is one protocol",
	"inter.broker.listener.name": "of clusters", "sasl.mechanism.inter.broker.protocol": "of clusters", "sasl.mechanism.controller.protocol": "of clusters",
	"admin.password.file": "of the real process", "security.inter.broker.protocol": "there is one protocol",
	"max.connections": "of the real network", "max.connections.per.ip": "of the real network", "max.connections.per.ip.overrides": "of the real network",
	"max.connection.creation.rate": "of the real network", "queued.max.request.bytes": "of the real network", "metrics.listen": "of the real network",
	"logging.format": "of the real process", "takeover.ignore.acls": "of folders that Apache Kafka left",
	"authorizer.trial": "of worlds with ACLs", "allow.everyone.if.no.acl.found": "of worlds with ACLs",
	"disk.backend": "of the real disk", "broker.rack": "of clusters", "replica.selector.class": "of clusters",
	"leader.replication.throttled.rate": "of clusters", "follower.replication.throttled.rate": "of clusters",
	"read.cache.bytes": "of the real disk", "controller.quorum.bootstrap.servers": "of clusters",

	"sasl.oauthbearer.jwks.endpoint.url": "of tokens", "sasl.oauthbearer.expected.audience": "of tokens", "sasl.oauthbearer.expected.issuer": "of tokens",
	"sasl.oauthbearer.sub.claim.name": "of tokens", "sasl.oauthbearer.clock.skew.seconds": "of tokens",
	"sasl.oauthbearer.jwks.endpoint.refresh.ms": "of tokens", "config.providers": "of the real process",
	"java.security.auth.login.config": "of the real process",

	"metrics.token.file":    "of the real network",
	"ssl.keystore.location": "of TLS", "ssl.keystore.type": "of TLS", "ssl.keystore.password": "of TLS", "ssl.key.password": "of TLS",
	"ssl.keystore.key": "of TLS", "ssl.keystore.certificate.chain": "of TLS", "ssl.truststore.location": "of TLS", "ssl.truststore.type": "of TLS",
	"ssl.truststore.password": "of TLS", "ssl.truststore.certificates": "of TLS", "ssl.client.auth": "of TLS", "ssl.enabled.protocols": "of TLS",
	"ssl.cipher.suites": "of TLS", "ssl.endpoint.identification.algorithm": "of TLS", "ssl.principal.mapping.rules": "of TLS",

	"offsets.topic.replication.factor": "of clusters", "process.roles": "of clusters", "controller.quorum.voters": "of clusters",
	"controller.quorum.fetch.timeout.ms": "of clusters", "controller.quorum.election.timeout.ms": "of clusters", "broker.session.timeout.ms": "of clusters",
	"broker.heartbeat.interval.ms": "of clusters", "replica.lag.time.max.ms": "of clusters", "auto.leader.rebalance.enable": "of clusters",
	"leader.imbalance.check.interval.seconds": "of clusters", "default.replication.factor": "of clusters", "controller.listener.names": "of clusters",

	"transaction.remove.expired.transaction.cleanup.interval.ms": "of transactions",

	"transaction.max.timeout.ms": "of transactions", "transactional.id.expiration.ms": "of transactions",
	"transaction.partition.verification.enable": "of transactions",
	"transaction.state.log.replication.factor":  "of transactions",
	"transaction.state.log.min.isr":             "of transactions", "transaction.state.log.segment.bytes": "of transactions",

	"group.max.session.timeout.ms": "of groups", "group.max.size": "of groups", "group.consumer.max.session.timeout.ms": "of groups",
	"group.consumer.max.heartbeat.interval.ms": "of groups", "group.consumer.max.size": "of groups", "group.consumer.assignors": "of groups",
	"group.consumer.min.assignment.interval.ms": "of groups", "group.consumer.max.assignment.interval.ms": "of groups",
	"group.consumer.migration.policy": "of groups", "offset.metadata.max.bytes": "of groups", "offsets.commit.timeout.ms": "of groups",
	"offsets.retention.minutes": "of groups", "offsets.topic.segment.bytes": "of groups",
}

// configsNotAltered lists the topic configs that no simulated client alters, each with the reason.
var configsNotAltered = map[string]string{"unclean.leader.election.enable": "it gives up records that judges want to see again"}

// A new config that affects behavior must be set by the generator or altered by a client, and a
// checker must know its expected effect.
func TestEverySettingHasAPlaceInTheSwarm(t *testing.T) {
	altered, defaults := admin.AlteredConfigs(), make(map[string]bool)
	for _, row := range config.TopicRows() {
		if row.Effect && !slices.Contains(altered, row.Name) && configsNotAltered[row.Name] == "" {
			t.Errorf("%s: no client of the swarm alters it; see topicConfigs of sim/internal/workload/admin", row.Name)
		}
		for _, of := range row.Broker {
			defaults[of.Name] = row.Effect
		}
	}
	values := make(map[string]map[string]bool)
	for seed := range uint64(300) {
		p := Draw(Options{Seed: seed, Virtual: time.Second, Profile: "swarm"})
		if err := Check(p); err != nil {
			t.Errorf("seed %d: %v", seed, err)
		}
		for _, s := range p.Settings {
			if values[s.Name] == nil {
				values[s.Name] = make(map[string]bool)
			}
			values[s.Name][s.Value] = true
		}
	}
	for _, row := range config.Rows() {
		reason, excused := configsNotGenerated[row.Name]
		switch chosen := len(values[row.Name]) > 0 || defaults[row.Name]; {
		case !chosen && !excused:
			t.Errorf("%s: no world of the swarm has another value than its default; see genBrokerDefaults in package swarm", row.Name)
		case chosen && excused && reason != "of groups" && reason != "of clusters":
			t.Errorf("%s is drawn: take it out of configsNotGenerated", row.Name)
		}
	}
}
