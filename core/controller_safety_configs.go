package core

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"barnabas/core/config"
)

// Each node applies its own configs, so what protects a partition can change with its leader or with the
// active controller. Brokers therefore report those configs in their heartbeats, and the active controller
// compares them with each other and with its own. It tells one broker the result, which shows it in its
// metrics and conditions, because clients often cannot reach a dedicated controller.

// safetyConfig is a config that decides whether records are kept, and should be equal on all nodes.
type safetyConfig struct {
	name             string
	isForControllers bool // a dedicated controller applies it too
}

// safetyConfigs is part of the protocol: a heartbeat has the values in this order. Only append to it.
var safetyConfigs = [...]safetyConfig{
	{minISRConfig, true},
	{"unclean.leader.election.enable", true},
	{"default.replication.factor", true},
	{"delete.topic.enable", true},
	{"durability", false},
	{"log.retention.ms", false},
	{"log.retention.bytes", false},
	{"log.cleanup.policy", false},
	{"offsets.retention.minutes", false},
	{"transaction.partition.verification.enable", false},
}

// safetyValues returns the effective values of the safetyConfigs, separated by spaces. Topic defaults are
// resolved, so that log.retention.hours=1 equals log.retention.ms=3600000.
func safetyValues(s *config.Settings) string {
	topic := s.OfTopic(func(string) (string, bool) { return "", false })
	policy := strings.Join(slices.Sorted(slices.Values(topic.List("cleanup.policy"))), ",")
	return fmt.Sprintf("%d %t %d %t %s %d %d %s %d %t",
		topic.Int(minISRConfig), topic.Bool("unclean.leader.election.enable"), s.Int("default.replication.factor"),
		s.Bool("delete.topic.enable"), s.String("durability"), topic.Milliseconds("retention.ms"),
		topic.Long("retention.bytes"), policy, s.Int("offsets.retention.minutes"),
		s.Bool("transaction.partition.verification.enable"))
}

// nodeValues is one node's result of safetyValues.
type nodeValues struct {
	id       int32
	values   string
	isBroker bool
}

// differingConfigs returns the differences if the broker is to report them, which the unfenced one with
// the lowest ID does.
func (s *brokerSessions) differingConfigs(reporter int32) []string {
	b := s.broker
	var nodes []nodeValues
	for id, h := range s.health.All {
		registered := b.image.Brokers.At(id)
		if h.safetyValues == "" || registered == nil || registered.Fenced {
			continue
		}
		if len(nodes) == 0 && id != reporter {
			return nil
		}
		nodes = append(nodes, nodeValues{id, h.safetyValues, true})
	}
	if !b.config.IsBroker() {
		nodes = append(nodes, nodeValues{b.self, safetyValues(b.config), false})
	}
	if !slices.ContainsFunc(nodes, func(n nodeValues) bool { return n.values != nodes[0].values }) {
		return nil
	}
	return describeDifferences(nodes)
}

// describeDifferences returns a sentence for each config that has several values.
func describeDifferences(nodes []nodeValues) (sentences []string) {
	for i, c := range safetyConfigs {
		var values []string
		nodesWith := make(map[string][]string)
		for _, n := range nodes {
			all := strings.SplitN(n.values, " ", i+2)
			if i >= len(all) || !n.isBroker && !c.isForControllers {
				continue
			}
			if nodesWith[all[i]] == nil {
				values = append(values, all[i])
			}
			nodesWith[all[i]] = append(nodesWith[all[i]], strconv.Itoa(int(n.id)))
		}
		if len(values) < 2 {
			continue
		}
		for k, value := range values {
			noun := "node"
			if len(nodesWith[value]) > 1 {
				noun = "nodes"
			}
			values[k] = fmt.Sprintf("%.40s on %s %s", value, noun, strings.Join(nodesWith[value], ", "))
		}
		sentences = append(sentences, c.name+" is "+strings.Join(values, "; "))
	}
	return sentences
}
