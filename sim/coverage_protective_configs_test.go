package sim

import (
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"barnabas/core/config"
)

// protectiveConfigs has the configs that protect records, their copies or a coordinator's state,
// each with a mutant that breaks that protection. A topic config includes its broker defaults.
var protectiveConfigs = map[string]string{
	"durability":             "durability-ignored",
	"flush.messages":         "flush-messages-ignored",
	"flush.ms":               "flush-delay-ignored",
	"scrub.bytes.per.second": "scrubber-idle",
	"quarantine.max.bytes":   "quarantine-limit-discards",

	"min.insync.replicas":                              "watermark-under-min-isr",
	"unclean.leader.election.enable":                   "unclean-election-always-on",
	"broker.rack":                                      "rack-not-registered",
	"default.replication.factor":                       "default-replicas-ignored",
	"offsets.topic.replication.factor":                 "internal-replicas-ignored",
	"transaction.state.log.replication.factor":         "internal-replicas-ignored",
	"share.coordinator.state.topic.replication.factor": "internal-replicas-ignored",
	"transaction.state.log.min.isr":                    "internal-min-isr-ignored",
	"share.coordinator.state.topic.min.isr":            "internal-min-isr-ignored",

	"delete.topic.enable":             "topic-deletion-always-on",
	"cleanup.policy":                  "compacted-topic-expires",
	"retention.ms":                    "retention-capped",
	"retention.bytes":                 "retention-too-eager",
	"min.compaction.lag.ms":           "compaction-lag-ignored",
	"delete.retention.ms":             "tombstone-too-early",
	"message.timestamp.type":          "append-time-ignored",
	"message.timestamp.before.max.ms": "old-timestamp-accepted",

	"offsets.retention.minutes":                 "offsets-expire-early",
	"producer.id.expiration.ms":                 "producers-expire-early",
	"transactional.id.expiration.ms":            "transactional-id-expires-early",
	"transaction.partition.verification.enable": "first-write-not-verified",
	"group.share.delivery.count.limit":          "delivery-limit-too-low",
	"share.dead.letter.prefix":                  "dead-letters-dropped",

	"remote.storage.enable":        "disable-deletes-all",
	"remote.log.storage.url":       "any-store-will-do",
	"remote.log.delete.on.disable": "disabling-needs-no-consent",
	"remote.log.delete.delay.ms":   "delete-delay-ignored",
	"local.retention.ms":           "eviction-moves-start",
	"local.retention.bytes":        "eviction-moves-start",
}

// otherConfigs has patterns for the configs that protect no data, by what they decide instead.
var otherConfigs = map[string]string{
	"identity and addresses": `node.id log.dirs process.roles *listener* controller.quorum.* remote.log.storage.s3.*
		config.providers`,
	"access": `sasl.* ssl.* *security.* admin.* authorizer.* allow.* super.users delegation.* takeover.ignore.acls
		errors.deadletterqueue.*`,
	"limits of requests": `*connection* *quota.* *.throttled.* *max.bytes* *.message.bytes queued.* max.incremental.*
		producer.state.max.entries message.timestamp.after.max.ms`,
	"layout and speed": `*segment.* *index.* *num.partitions *.cache.bytes journal.* arena.* disk.backend compression.*
		large.append.bytes open.files.max metadata.log.* *.snapshot.* replica.* cordoned.log.dirs`,
	"when work happens": `*.interval.* *timeout.ms *.backoff.* auto.* log.initial.task.delay.ms file.delete.delay.ms
		log.cleaner.* max.compaction.lag.ms min.cleanable.dirty.ratio remote.log.copy.disable
		remote.log.storage.system.enable`,
	"membership and delivery": `group.*`,
	"monitoring":              `metrics.* logging.*`,
}

func isOtherConfig(name string) bool {
	for _, patterns := range otherConfigs {
		for pattern := range strings.FieldsSeq(patterns) {
			if matches, _ := path.Match(pattern, name); matches {
				return true
			}
		}
	}
	return false
}

// effectiveConfigs returns the topic configs that have an effect, and the broker configs that are
// not the default of a topic config.
func effectiveConfigs() (names []string) {
	isDefault := make(map[string]bool)
	for _, row := range config.TopicRows() {
		if row.Effect {
			names = append(names, row.Name)
		}
		for _, of := range row.Broker {
			isDefault[of.Name] = true
		}
	}
	for _, row := range config.Rows() {
		if !isDefault[row.Name] {
			names = append(names, row.Name)
		}
	}
	return names
}

// That a run sets a config does not show that any checker knows its effect, but a detected mutant
// does. The CI part "plans" verifies the "Detects" comments that this test reads.
func TestEveryProtectiveConfigHasADetectedMutant(t *testing.T) {
	files, _ := filepath.Glob("testdata/cases/*.plan")
	var lines []string
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		lines = append(lines, strings.Split(string(text), "\n")...)
	}
	names := effectiveConfigs()
	for _, name := range names {
		if protectiveConfigs[name] == "" && !isOtherConfig(name) {
			t.Errorf("%s: add it to protectiveConfigs if it protects data, and otherwise to otherConfigs", name)
		}
	}
	for name, mutant := range protectiveConfigs {
		if !slices.Contains(names, name) {
			t.Errorf("%s is not a config with an effect", name)
		}
		if !slices.Contains(lines, "# Detects "+mutant) {
			t.Errorf("%s: no plan in testdata/cases detects its mutant %s", name, mutant)
		}
	}
}
