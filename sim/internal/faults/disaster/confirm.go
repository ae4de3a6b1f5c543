package disaster

import (
	"fmt"
	"slices"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/task"
	"barnabas/sim/internal/faults/machine"
)

// cleanupConfigs returns, by topic, the names and values of the configs that remove records.
func (d *disaster) cleanupConfigs() map[string][]string {
	configs, image := make(map[string][]string), d.image()
	for _, topic := range image.Topics.Keys() {
		for _, name := range []string{"cleanup.policy", "retention.bytes", "retention.ms", "local.retention.bytes", "local.retention.ms"} {
			value, _ := image.Setting(topic, name)
			configs[topic] = append(configs[topic], name, value)
		}
	}
	return configs
}

// confirmRecovery follows "After a recovery" in docs/OPERATING.md. The lost changes of configs are
// repeated first, because the confirmation lets retention and compaction resume.
func (d *disaster) confirmRecovery(t *task.Task, n *node) error {
	restored := d.cleanupConfigs()
	for _, topic := range slices.Clone(d.image().Topics.Keys()) {
		intended, isKnown := d.intendedCleanup[topic]
		if !isKnown || slices.Equal(intended, restored[topic]) {
			continue
		}
		d.tracef("the operator sets the configs of %s again: %q", topic, intended)
		alter := protocoltest.IncrementalAlterConfigs(metadata.ResourceTopic, topic, intended...)
		if _, err := ask[protocol.Message](t, n, alter, 1); err != nil {
			return fmt.Errorf("altering topic %s: %w", topic, err)
		}
	}
	_, err := ask[protocol.Message](t, n, machine.ConfirmRecovery(), 1)
	return err
}
