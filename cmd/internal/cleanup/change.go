package cleanup

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/core/config"
)

// Change alters the configs of topics, of brokers or, with neither, the default of all brokers.
type Change struct {
	Topics  []string
	Brokers []int32
	Configs []kadm.AlterConfig
}

// guardedConfigs are the topic configs that decide which records may be removed.
var guardedConfigs = []string{policyConfig, ageConfig, bytesConfig, lagConfig, tieringConfig}

// checkInterval is the default log.retention.check.interval.ms. Records that expire within it count
// as expired.
const checkInterval = 5 * time.Minute

// Removals describes the existing records that the change makes removable, one line for each topic
// and cause. The amounts are upper bounds, because brokers remove whole segments.
func (c Change) Removals(ctx context.Context, cl *kgo.Client, now time.Time) (lines []string, err error) {
	if !slices.ContainsFunc(c.Configs, isGuarded) {
		return nil, nil
	}
	transitions, err := c.stricterTransitions(ctx, cl)
	if err != nil || len(transitions) == 0 {
		return nil, err
	}
	configs := make(map[string]topicConfig)
	for topic, t := range transitions {
		configs[topic] = t.after
	}
	amounts, err := measure(ctx, client.NewAdmin(cl), configs, now.Add(checkInterval))
	if err != nil {
		return nil, err
	}
	for _, topic := range slices.Sorted(maps.Keys(transitions)) {
		for _, text := range transitions[topic].describe(amounts[topic]) {
			lines = append(lines, "topic "+cli.SafeName(topic)+": "+text)
		}
	}
	return lines, nil
}

func isGuarded(a kadm.AlterConfig) bool {
	return slices.ContainsFunc(guardedConfigs, func(name string) bool { return slices.Contains(namesOf(name), a.Name) })
}

// namesOf returns a topic config's name and those of its broker configs, in order of precedence.
func namesOf(name string) []string {
	row, _ := config.FindTopic(name)
	names := []string{name}
	for _, synonym := range row.Broker {
		names = append(names, synonym.Name)
	}
	return names
}

// stricterTransitions returns the topics that may lose records. Each broker has its own defaults, so
// every affected one is asked.
func (c Change) stricterTransitions(ctx context.Context, cl *kgo.Client) (map[string]transition, error) {
	topics, brokers, source := c.Topics, c.Brokers, kmsg.ConfigSourceDynamicTopicConfig
	m, err := client.NewAdmin(cl).Metadata(ctx, topics...)
	if err != nil {
		return nil, client.ExplainUnavailable(err)
	}
	switch {
	case len(topics) > 0:
		brokers = m.Brokers.NodeIDs()
	case len(brokers) > 0:
		topics, source = m.Topics.Names(), kmsg.ConfigSourceDynamicBrokerConfig
	default:
		topics, brokers, source = m.Topics.Names(), m.Brokers.NodeIDs(), kmsg.ConfigSourceDynamicDefaultBrokerConfig
	}
	request := kmsg.NewPtrDescribeConfigsRequest()
	request.IncludeSynonyms = true
	for _, topic := range topics {
		request.Resources = append(request.Resources, kmsg.DescribeConfigsRequestResource{
			ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topic, ConfigNames: guardedConfigs,
		})
	}
	transitions := make(map[string]transition)
	for _, id := range brokers {
		response, err := request.RequestWith(ctx, cl.Broker(int(id)))
		if err != nil {
			return nil, fmt.Errorf("broker %d: %w", id, client.ExplainUnavailable(err))
		}
		for _, r := range response.Resources {
			err := kerr.ErrorForCode(r.ErrorCode)
			if err != nil && !errors.Is(err, kerr.UnknownTopicOrPartition) { // the change itself reports that
				return nil, client.TopicError(r.ResourceName, err, client.StringOrEmpty(r.ErrorMessage))
			}
			if t := newTransition(r.Configs, source, c.Configs); t.isStricter() {
				transitions[r.ResourceName] = t
			}
		}
	}
	return transitions, nil
}

// transition is a topic's effective configs before and after a change.
type transition struct {
	before, after topicConfig
	// endsDefaultAge means that retention.ms becomes explicit. Only the default also keeps records for
	// its period after their arrival, so even a longer one can delete some.
	endsDefaultAge bool
}

type synonym = kmsg.DescribeConfigsResponseResourceConfigConfigSynonym

func newTransition(described []kmsg.DescribeConfigsResponseResourceConfig, source kmsg.ConfigSource, changes []kadm.AlterConfig) transition {
	t := transition{before: topicConfig{}, after: topicConfig{}}
	for _, d := range described {
		if !slices.Contains(guardedConfigs, d.Name) {
			continue
		}
		names, layers := namesOf(d.Name), slices.Clone(d.ConfigSynonyms)
		t.before[d.Name] = client.StringOrEmpty(d.Value)
		for _, a := range changes {
			if slices.Contains(names, a.Name) {
				layers = alter(layers, source, a, t.before[d.Name])
			}
		}
		slices.SortStableFunc(layers, func(a, b synonym) int {
			if a.Name != b.Name {
				return slices.Index(names, a.Name) - slices.Index(names, b.Name)
			}
			return int(a.Source) - int(b.Source)
		})
		t.after[d.Name] = effectiveValue(d.Name, layers)
		if d.Name == ageConfig && len(layers) > 0 {
			t.endsDefaultAge = d.Source == kmsg.ConfigSourceDefaultConfig && layers[0].Source != kmsg.ConfigSourceDefaultConfig
		}
	}
	return t
}

// alter applies an alteration to the layer of that source.
func alter(layers []synonym, source kmsg.ConfigSource, a kadm.AlterConfig, current string) []synonym {
	if i := slices.IndexFunc(layers, func(s synonym) bool { return s.Name == a.Name && s.Source == source }); i >= 0 {
		current = client.StringOrEmpty(layers[i].Value)
		layers = slices.Delete(layers, i, i+1)
	}
	value := strings.TrimSpace(client.StringOrEmpty(a.Value))
	switch a.Op {
	case kadm.DeleteConfig:
		return layers
	case kadm.AppendConfig:
		value = current + "," + value
	case kadm.SubtractConfig:
		isSubtracted := func(element string) bool { return strings.Contains(value, strings.TrimSpace(element)) }
		value = strings.Join(slices.DeleteFunc(strings.Split(current, ","), isSubtracted), ",")
	}
	return append(layers, synonym{Name: a.Name, Value: &value, Source: source})
}

// effectiveValue returns the value of the first layer, in the topic config's unit.
func effectiveValue(name string, layers []synonym) string {
	row, _ := config.FindTopic(name)
	if len(layers) == 0 {
		return row.Default
	}
	value := client.StringOrEmpty(layers[0].Value)
	for _, s := range row.Broker {
		if n, err := strconv.ParseInt(value, 10, 64); err == nil && s.Name == layers[0].Name && n > 0 {
			return strconv.FormatInt(n*s.Factor, 10)
		}
	}
	return value
}

func (t transition) lowers(name string) bool {
	before, after := t.before.limit(name), t.after.limit(name)
	return after >= 0 && (before < 0 || after < before || name == ageConfig && t.endsDefaultAge)
}

func (t transition) adds(policy string) bool { return t.after.has(policy) && !t.before.has(policy) }

func (t transition) lowersLag() bool {
	before, _ := strconv.ParseInt(t.before[lagConfig], 10, 64)
	after, err := strconv.ParseInt(t.after[lagConfig], 10, 64)
	return t.after.has("compact") && err == nil && after < before
}

func (t transition) endsTiering() bool { return t.before.isTiered() && !t.after.isTiered() }

func (t transition) isStricter() bool {
	return t.lowers(ageConfig) || t.lowers(bytesConfig) || t.adds("compact") || t.lowersLag() || t.endsTiering()
}

// describe says what the transition removes from a topic with these amounts.
func (t transition) describe(a amounts) (texts []string) {
	if a.total == 0 {
		return nil
	}
	add := func(name, format string, args ...any) {
		texts = append(texts, name+"="+cli.SafeName(t.after[name])+" "+fmt.Sprintf(format, args...))
	}
	if t.adds("delete") && (t.lowers(ageConfig) || t.lowers(bytesConfig)) {
		add(policyConfig, "lets retention delete all %d offsets, even the last value of a key", a.total)
	}
	if t.lowers(ageConfig) && a.expired > 0 {
		add(ageConfig, "deletes up to %d of %d offsets", a.expired, a.total)
	}
	if t.lowers(bytesConfig) && a.excessBytes > 0 {
		add(bytesConfig, "deletes up to %d bytes", a.excessBytes)
	}
	if t.lowers(bytesConfig) && a.remote > 0 {
		add(bytesConfig, "deletes up to %d remote offsets", a.remote)
	}
	if t.adds("compact") {
		add(policyConfig, "deletes all but the last value of each key, among %d offsets", a.total)
	} else if t.lowersLag() {
		add(lagConfig, "deletes overwritten values that were kept so far, among %d offsets", a.total)
	}
	if t.endsTiering() && a.remote > 0 {
		add(tieringConfig, "deletes up to %d remote offsets", a.remote)
	}
	return texts
}
