package configs

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/change"
	"barnabas/cmd/internal/client"
	"barnabas/core/config"
)

// Differences returns what the alteration changes, by resource name. If a resource cannot be
// described, such as a broker that is offline, its old values are change.Unknown.
func (a Alteration) Differences(s *client.Session) map[string][]change.Difference {
	described, all := a.describe(s), make(map[string][]change.Difference)
	for _, name := range a.Names {
		current, isKnown := described[name]
		all[name] = a.Compare(name, current, isKnown)
	}
	return all
}

// describe returns the configs of the resources that can be described.
func (a Alteration) describe(s *client.Session) map[string][]kadm.Config {
	var rows kadm.ResourceConfigs
	if a.Type == kmsg.ConfigResourceTypeTopic {
		rows, _ = s.Admin.DescribeTopicConfigs(s.Ctx, a.Names...)
	} else {
		rows, _ = describeResources(s, a.Type, a.withoutOfflineBrokers(s))
	}
	described := make(map[string][]kadm.Config)
	for _, row := range rows {
		if row.Err == nil {
			described[row.Name] = row.Configs
		}
	}
	return described
}

// withoutOfflineBrokers returns the names for which a request would not wait in vain.
func (a Alteration) withoutOfflineBrokers(s *client.Session) []string {
	if a.Type == kmsg.ConfigResourceTypeGroupConfig {
		return a.Names
	}
	live, _ := brokersOrAll(s, nil)
	return slices.DeleteFunc(slices.Clone(a.Names), func(name string) bool { return name != "" && !slices.Contains(live, name) })
}

// Compare returns what the alteration changes in a resource with the current configs. A value that
// equals the inherited one is a difference, because it no longer follows the default. So is a
// secret, because brokers do not reveal it.
func (a Alteration) Compare(name string, current []kadm.Config, isKnown bool) (all []change.Difference) {
	for _, c := range a.Configs {
		var from *string
		effective := ""
		if i := slices.IndexFunc(current, func(d kadm.Config) bool { return d.Key == c.Name }); i >= 0 {
			effective = current[i].MaybeValue()
			if current[i].Source == a.ownSource(name) {
				from = a.redact(c.Name, &effective)
			}
		}
		to := alteredValue(c, effective)
		isSame := from == nil && to == nil || from != nil && to != nil && a.isSameValue(c.Name, effective, *to)
		switch {
		case !isKnown && (c.Op == kadm.AppendConfig || c.Op == kadm.SubtractConfig):
			all = append(all, change.OfSetting(a.resource(name), c.Name, new(change.Unknown), new(change.Unknown)))
		case !isKnown:
			all = append(all, change.OfSetting(a.resource(name), c.Name, new(change.Unknown), a.redact(c.Name, to)))
		case !isSame:
			all = append(all, change.OfSetting(a.resource(name), c.Name, from, a.redact(c.Name, to)))
		}
	}
	return all
}

// ownSource returns the source of the configs that are set on the resource itself.
func (a Alteration) ownSource(name string) kmsg.ConfigSource {
	switch {
	case a.Type == kmsg.ConfigResourceTypeTopic:
		return kmsg.ConfigSourceDynamicTopicConfig
	case a.Type == kmsg.ConfigResourceTypeGroupConfig:
		return kmsg.ConfigSourceGroupConfig
	case a.Type == kmsg.ConfigResourceTypeBrokerLogger:
		return kmsg.ConfigSourceDynamicBrokerLoggerConfig
	case name == "":
		return kmsg.ConfigSourceDynamicDefaultBrokerConfig
	}
	return kmsg.ConfigSourceDynamicBrokerConfig
}

func (a Alteration) redact(name string, value *string) *string {
	if value == nil || a.Type == kmsg.ConfigResourceTypeBrokerLogger {
		return value
	}
	return new(config.Redact(int8(a.Type), name, *value))
}

// isSameValue ignores what brokers normalize: blanks around a value or a list's elements, and the case
// of a boolean.
func (a Alteration) isSameValue(name, current, wanted string) bool {
	isSecret := a.Type != kmsg.ConfigResourceTypeBrokerLogger && config.TypeOf(int8(a.Type), name).IsSecret()
	isBoolean := current == "true" || current == "false"
	return !isSecret && (slices.Equal(splitList(current), splitList(wanted)) || isBoolean && strings.EqualFold(current, wanted))
}

// alteredValue returns the value after an operation, or nil if the operation unsets it.
func alteredValue(c kadm.AlterConfig, current string) *string {
	if c.Op != kadm.AppendConfig && c.Op != kadm.SubtractConfig {
		return c.Value
	}
	list := splitList(current)
	for _, element := range splitList(*c.Value) {
		if c.Op == kadm.SubtractConfig {
			list = slices.DeleteFunc(list, func(e string) bool { return e == element })
		} else if !slices.Contains(list, element) {
			list = append(list, element)
		}
	}
	return new(strings.Join(list, ","))
}

func splitList(value string) (elements []string) {
	for element := range strings.SplitSeq(value, ",") {
		if element = strings.TrimSpace(element); element != "" {
			elements = append(elements, element)
		}
	}
	return elements
}
