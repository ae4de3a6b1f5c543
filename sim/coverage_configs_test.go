package sim

import (
	"slices"
	"testing"
	"time"

	"barnabas/core/config"
	"barnabas/sim/client"
	"barnabas/sim/internal/workload/admin"
	"barnabas/sim/plan"
)

// configsNotGenerated lists the broker configs that affect behavior but that no generated plan
// sets, each with the reason.
var configsNotGenerated = map[string]string{
	"node.id": "set by the topology", "log.dirs": "set by the simulator", "listeners": "set by the simulator",
	"advertised.listeners": "needs names that the simulated network lacks", "listener.security.protocol.map": "only one protocol is simulated",
	"inter.broker.listener.name": "multi-broker only", "sasl.mechanism.inter.broker.protocol": "multi-broker only", "sasl.mechanism.controller.protocol": "multi-broker only",
	"admin.password.file": "real process only", "security.inter.broker.protocol": "only one protocol is simulated",
	"max.connections": "real network only", "max.connections.per.ip": "real network only", "max.connections.per.ip.overrides": "real network only",
	"max.connection.creation.rate": "real network only", "queued.max.request.bytes": "real network only", "metrics.listen": "real network only",
	"logging.format": "real process only", "takeover.ignore.acls": "Apache Kafka data directories only",
	"authorizer.trial": "runs with ACLs only", "allow.everyone.if.no.acl.found": "runs with ACLs only",
	"disk.backend": "real disk only", "broker.rack": "multi-broker only", "replica.selector.class": "multi-broker only",
	"leader.replication.throttled.rate": "multi-broker only", "follower.replication.throttled.rate": "multi-broker only",
	"read.cache.bytes": "real disk only", "controller.quorum.bootstrap.servers": "multi-broker only",

	"sasl.oauthbearer.jwks.endpoint.url": "OAuth only", "sasl.oauthbearer.expected.audience": "OAuth only", "sasl.oauthbearer.expected.issuer": "OAuth only",
	"sasl.oauthbearer.sub.claim.name": "OAuth only", "sasl.oauthbearer.clock.skew.seconds": "OAuth only",
	"sasl.oauthbearer.jwks.endpoint.refresh.ms": "OAuth only", "config.providers": "real process only",
	"java.security.auth.login.config": "real process only",

	"sasl.kerberos.service.name": "real process only", "sasl.kerberos.principal.to.local.rules": "real process only",

	"errors.deadletterqueue.topic.name.prefix": "core/api tests it", "errors.deadletterqueue.auto.create.topics.enable": "core/api tests it",
	"group.streams.assignors": "has one valid value", "group.streams.rack.aware.assignment.tags": "only causes a warning",

	"producer.state.max.entries": "scenarios only",
	"client.state.max.bytes":     "workloads expect no rejections; core tests it",

	"tail.cache.bytes": "accepted, but without effect",

	"memory.max.bytes": "real process only", "cordoned.log.dirs": "affects only placement; core tests it",

	"quarantine.max.bytes": "at the limit a replica waits for an operator, which no plan has; core/storage tests it",

	"delegation.token.secret.key": "scenarios only", "delegation.token.max.lifetime.ms": "scenarios only",
	"delegation.token.expiry.time.ms": "scenarios only", "delegation.token.expiry.check.interval.ms": "scenarios only",

	"remote.log.storage.s3.endpoint": "real store only", "remote.log.storage.s3.region": "real store only",
	"remote.log.storage.s3.credentials": "real store only", "remote.log.storage.s3.access.key.id": "real store only",
	"remote.log.storage.s3.secret.access.key": "real store only", "remote.log.storage.cache.bytes": "real store only",
	"metrics.token.file":    "real network only",
	"ssl.keystore.location": "TLS only", "ssl.keystore.type": "TLS only", "ssl.keystore.password": "TLS only", "ssl.key.password": "TLS only",
	"ssl.keystore.key": "TLS only", "ssl.keystore.certificate.chain": "TLS only", "ssl.truststore.location": "TLS only", "ssl.truststore.type": "TLS only",
	"ssl.truststore.password": "TLS only", "ssl.truststore.certificates": "TLS only", "ssl.client.auth": "TLS only", "ssl.enabled.protocols": "TLS only",
	"ssl.cipher.suites": "TLS only", "ssl.endpoint.identification.algorithm": "TLS only", "ssl.principal.mapping.rules": "TLS only",

	"offsets.topic.replication.factor": "multi-broker only", "process.roles": "multi-broker only", "controller.quorum.voters": "multi-broker only",
	"controller.quorum.fetch.timeout.ms": "multi-broker only", "controller.quorum.election.timeout.ms": "multi-broker only", "broker.session.timeout.ms": "multi-broker only",
	"broker.heartbeat.interval.ms": "multi-broker only", "replica.lag.time.max.ms": "multi-broker only", "auto.leader.rebalance.enable": "multi-broker only",
	"leader.imbalance.check.interval.seconds": "multi-broker only", "default.replication.factor": "multi-broker only", "controller.listener.names": "multi-broker only",

	"transaction.max.timeout.ms": "transactions only", "transactional.id.expiration.ms": "transactions only",
	"transaction.partition.verification.enable": "transactions only",
	"transaction.state.log.replication.factor":  "transactions only",
	"transaction.state.log.min.isr":             "transactions only", "transaction.state.log.segment.bytes": "transactions only",

	"group.max.session.timeout.ms": "groups only", "group.max.size": "groups only", "group.consumer.max.session.timeout.ms": "groups only",
	"group.consumer.max.heartbeat.interval.ms": "groups only", "group.consumer.max.size": "groups only", "group.consumer.assignors": "groups only",
	"group.consumer.min.assignment.interval.ms": "groups only", "group.consumer.max.assignment.interval.ms": "groups only",
	"group.consumer.migration.policy": "groups only", "offset.metadata.max.bytes": "groups only", "offsets.commit.timeout.ms": "groups only",
	"offsets.retention.minutes": "groups only", "offsets.topic.segment.bytes": "groups only",
}

// configsNotAltered lists the topic configs that no simulated client alters, each with the reason.
var configsNotAltered = map[string]string{
	"unclean.leader.election.enable":      "it loses records that the checkers require",
	"errors.deadletterqueue.group.enable": "core/api tests it", "max.decompressed.message.bytes": "core/api tests it",
}

// A new config that affects behavior must be set by the generator or altered by a client, and a
// checker must know its expected effect.
func TestEverySettingHasAPlaceInTheSwarm(t *testing.T) {
	altered, defaults := admin.AlteredConfigs(), make(map[string]bool)
	for _, s := range client.TieringConfigs(plan.TierEnable) {
		altered = append(altered, s.Name)
	}
	for _, row := range config.TopicRows() {
		if row.Effect && !slices.Contains(altered, row.Name) && configsNotAltered[row.Name] == "" {
			t.Errorf("%s: no simulated client alters it; see topicConfigs in sim/internal/workload/admin", row.Name)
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
			t.Errorf("%s: no generated plan sets it; see genBrokerDefaults in package swarm", row.Name)
		case chosen && excused && reason != "groups only" && reason != "multi-broker only":
			t.Errorf("%s is generated: remove it from configsNotGenerated", row.Name)
		}
	}
}
