package tiered

import (
	"maps"
	"slices"
	"strconv"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/sim/scenario"
	"barnabas/sim/simstore"
)

const (
	copyDisabledConfig    = "remote.log.copy.disable"
	deleteOnDisableConfig = "remote.log.delete.on.disable"
)

func playConfigs(r *scenario.Run) {
	h := newHarness(r)
	h.changeRandomConfigs()
	p := h.createTopic("switched")
	for range 3 {
		h.writeSegments(p, 2)
		h.awaitEvicted(p)
		h.runOneOf(func() { h.pauseUploads(p) }, func() { h.disableAndEnable(p) })
	}
	h.writeSegments(p, 2)
	h.awaitEvicted(p)
	h.awaitDeleted(p, p.start)
	h.checkLog(p)
}

// pauseUploads checks that remote.log.copy.disable keeps both tiers as they are.
func (h *harness) pauseUploads(p *partition) {
	h.setConfig(p, localBytesConfig, "-2")
	h.setConfig(p, copyDisabledConfig, "true")
	uploads := h.hold(func(r *simstore.Request) bool { return isUpload(r) && p.owns(r.Name) })
	localStart := h.localStart(p)
	h.writeSegments(p, 2)
	h.Sleep(settleTime)
	scenario.Same(h.Run, "uploads and local start offset",
		[]any{len(uploads.requests), h.localStart(p)}, []any{0, localStart})
	uploads.release()
	h.checkLog(p)
	h.setConfig(p, copyDisabledConfig, "false")
	h.setConfig(p, localBytesConfig, "0")
}

// disableAndEnable checks that disabling gives up exactly the leader's remote records. It enables
// tiering again before or after their objects are deleted.
func (h *harness) disableAndEnable(p *partition) {
	h.setConfig(p, deleteOnDisableConfig, "true")
	h.setConfig(p, tieredConfig, "false")
	p.start = h.localStart(p)
	h.write(p, h.Below(6))
	h.Within(scenario.RecoveryTimeout, func() string { return unless(h.logStart(p) >= p.start, "%v still has remote records", p) })
	h.runOneOf(func() {}, func() { h.Sleep(2 * taskInterval) }, func() { h.awaitDeleted(p, p.start) })
	h.checkLog(p)
	h.setConfig(p, tieredConfig, "true")
}

// changeRandomConfigs changes one config of an empty topic at a time. The change must be rejected
// exactly if the result would break one of Kafka's rules.
func (h *harness) changeRandomConfigs() {
	limits := []string{"-1", "1000000", "2000000"}
	choices := map[string][]string{
		tieredConfig: {"true", "true", "false"}, copyDisabledConfig: {"true", "false"},
		deleteOnDisableConfig: {"true", "false"},
		"cleanup.policy":      {"delete", "compact", "compact,delete"}, "retention.ms": limits, "retention.bytes": limits,
		localAgeConfig: append([]string{"-2"}, limits...), localBytesConfig: append([]string{"-2"}, limits...),
	}
	p := h.createTopic("validated", localBytesConfig, "-2")
	configs := map[string]string{
		tieredConfig: "true", "cleanup.policy": "delete", "retention.ms": "-1", "retention.bytes": "-1",
		localAgeConfig: "-2", localBytesConfig: "-2",
	}
	for range 20 {
		name, next := scenario.Pick(h, slices.Sorted(maps.Keys(choices))...), maps.Clone(configs)
		next[name] = scenario.Pick(h, choices[name]...)
		h.Step("set %s=%s for a topic with configs %v", name, next[name], configs)
		request := protocoltest.IncrementalAlterConfigs(scenario.TopicSettings, p.topic, name, next[name])
		response := scenario.CallController[*protocol.IncrementalAlterConfigsResponse](h.Run, request, scenario.Latest)
		if !isValidChange(configs, next) {
			h.Expect(response, protocol.ErrInvalidConfig)
			continue
		}
		h.Expect(response)
		configs = next
	}
}

func isValidChange(before, after map[string]string) bool {
	if after[tieredConfig] != "true" {
		return before[tieredConfig] != "true" || after[deleteOnDisableConfig] == "true"
	}
	for _, name := range []string{"retention.ms", "retention.bytes"} {
		local, _ := strconv.Atoi(after["local."+name])
		total, _ := strconv.Atoi(after[name])
		keepsMore := total != -1 && (local == -1 || local > total)
		if local != -2 && local != total && (keepsMore || after[copyDisabledConfig] == "true") {
			return false
		}
	}
	return after["cleanup.policy"] == "delete"
}
