package sim

import (
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/config"
	"barnabas/fuzz/sample"
	"barnabas/sim/internal/clients/client"
	"barnabas/sim/internal/clients/workload"
	"barnabas/sim/plan"
)

// configsNotGenerated lists the broker configs that affect behavior but that no generated plan
// sets, by reason.
var configsNotGenerated = map[string]string{
	"the simulator derives it from the topology": `
		node.id log.dirs listeners process.roles controller.listener.names controller.quorum.voters
		controller.quorum.bootstrap.servers`,
	"the simulated network has one name for each listener, and no TLS": `
		advertised.listeners listener.security.protocol.map security.inter.broker.protocol ssl.keystore.location
		ssl.keystore.type ssl.keystore.password ssl.key.password ssl.keystore.key ssl.keystore.certificate.chain
		ssl.truststore.location ssl.truststore.type ssl.truststore.password ssl.truststore.certificates
		ssl.client.auth ssl.enabled.protocols ssl.cipher.suites ssl.endpoint.identification.algorithm
		ssl.principal.mapping.rules`,
	"only the real network reads it": `
		max.connections max.connections.per.ip max.connections.per.ip.overrides max.connection.creation.rate
		queued.max.request.bytes metrics.listen metrics.token.file metrics.profiles.enable`,
	"only the real disk reads it": `
		disk.backend read.cache.bytes`,
	"only the real object store reads it": `
		remote.log.storage.s3.endpoint remote.log.storage.s3.region remote.log.storage.s3.credentials
		remote.log.storage.s3.access.key.id remote.log.storage.s3.secret.access.key
		remote.log.storage.cache.bytes`,
	"only the real process reads it": `
		admin.password.file logging.format sasl.oauthbearer.jwks.endpoint.url sasl.oauthbearer.expected.audience
		sasl.oauthbearer.expected.issuer sasl.oauthbearer.sub.claim.name sasl.oauthbearer.clock.skew.seconds
		sasl.oauthbearer.jwks.endpoint.refresh.ms config.providers java.security.auth.login.config
		sasl.kerberos.service.name sasl.kerberos.principal.to.local.rules memory.max.bytes`,
	"it applies only to data directories of Apache Kafka": `
		takeover.ignore.acls`,
	"it only consents to a start that is otherwise rejected; core/blackbox tests that": `
		security.downgrade`,
	"it changes nothing, or only a warning": `
		tail.cache.bytes group.streams.assignors group.streams.rack.aware.assignment.tags`,
	"a plan gives all brokers the same value; scenarios set it for single brokers": `
		broker.rack cordoned.log.dirs`,
	"no workload uses delegation tokens; a scenario does": `
		delegation.token.secret.key delegation.token.max.lifetime.ms delegation.token.expiry.time.ms
		delegation.token.expiry.check.interval.ms`,
	"no workload names a dead-letter topic; a scenario does": `
		errors.deadletterqueue.topic.name.prefix errors.deadletterqueue.auto.create.topics.enable`,
	"the ACL workload requires a denial wherever no ACL allows a request": `
		authorizer.trial allow.everyone.if.no.acl.found`,
	"it gives up a guarantee that the checkers require": `
		unclean.leader.election.enable transaction.partition.verification.enable`,
	"the fault budget relies on the default replication of the coordinators' logs": `
		offsets.topic.replication.factor transaction.state.log.replication.factor transaction.state.log.min.isr`,
	"it would reject the workloads' records; the topic model alters the topic config": `
		log.cleanup.policy log.message.timestamp.after.max.ms log.message.timestamp.before.max.ms`,
	"it would reject the workloads' groups, which mix protocols and have short intervals": `
		group.consumer.migration.policy group.consumer.min.assignment.interval.ms`,
	"log.retention.ms is generated, and overrides it": `
		log.retention.hours log.retention.minutes`,
}

// configsNotAltered lists the topic configs that no simulated client alters, each with the reason.
var configsNotAltered = map[string]string{
	"unclean.leader.election.enable":      "it loses records that the checkers require",
	"errors.deadletterqueue.group.enable": "a scenario sets it", "max.decompressed.message.bytes": "a scenario sets it",
}

// A new config that affects behavior must be set by the generator or altered by a client, and a
// checker must know its expected effect.
func TestEverySettingHasAPlaceInTheSwarm(t *testing.T) {
	sample.Skip(t)
	altered := workload.AlteredConfigs()
	for _, s := range client.TieringConfigs(plan.TierEnable) {
		altered = append(altered, s.Name)
	}
	for _, row := range config.TopicRows() {
		if row.Effect && !slices.Contains(altered, row.Name) && configsNotAltered[row.Name] == "" {
			t.Errorf("%s: no simulated client alters it; see topicConfigs in sim/internal/clients/workload", row.Name)
		}
	}
	values := make(map[string]map[string]bool)
	for seed := range uint64(300) {
		p := Generate(Options{Seed: seed, Virtual: time.Second, Profile: "swarm"})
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
	excused := make(map[string]bool)
	for _, names := range configsNotGenerated {
		for name := range strings.FieldsSeq(names) {
			excused[name] = true
		}
	}
	for _, row := range config.Rows() {
		switch isGenerated := len(values[row.Name]) > 0; {
		case !isGenerated && !excused[row.Name]:
			t.Errorf("%s: no generated plan sets it; add it to variations in package swarm, or to configsNotGenerated", row.Name)
		case isGenerated && excused[row.Name]:
			t.Errorf("%s is generated: remove it from configsNotGenerated", row.Name)
		}
		delete(excused, row.Name)
	}
	for name := range excused {
		t.Errorf("%s does not exist: remove it from configsNotGenerated", name)
	}
}
