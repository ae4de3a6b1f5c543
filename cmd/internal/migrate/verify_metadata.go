package migrate

import (
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/client"
)

const (
	timestampTypeConfig = "message.timestamp.type"
	logAppendTime       = "LogAppendTime"
)

// compareTopics compares partition counts and configs. It lists the partitions whose records can be
// compared, and returns their topics.
func (v *verifier) compareTopics(source, target kadm.TopicDetails, isSelected func(string) bool) (names []string, err error) {
	isIncluded, _ := nameFilter{include: v.topics.include}.compile("topics") // the flag has been validated
	for _, name := range source.Names() {
		from := source[name]
		to, exists := target[name]
		if from.IsInternal {
			continue
		}
		if !isSelected(name) {
			v.reportExcluded(name, isIncluded(name))
			continue
		}
		v.topicCount++
		switch {
		case from.Err != nil:
			return nil, v.source.explain("describe topic "+name, from.Err)
		case !exists:
			v.errorf("topic", name, "does not exist on the target")
		case to.Err != nil:
			return nil, v.target.explain("describe topic "+name, to.Err)
		case len(from.Partitions) != len(to.Partitions):
			v.errorf("topic", name, "partitions: %d on the source, %d on the target", len(from.Partitions), len(to.Partitions))
		default:
			names = append(names, name)
			if a, b := from.Partitions.NumReplicas(), to.Partitions.NumReplicas(); b < a {
				v.warnf("topic", name, "replication factor: %d on the source, %d on the target", a, b)
			}
		}
	}
	if v.topicCount == 0 {
		return nil, errors.New("the source has no topic to compare: check --topics, and the user's permissions")
	}
	for chunk := range slices.Chunk(names, resourcesPerRequest) {
		var configs [2]map[string][]configEntry
		for i, c := range []cluster{v.source, v.target} {
			configs[i] = make(map[string][]configEntry)
			err := c.describeConfigs(kmsg.ConfigResourceTypeTopic, chunk, func(name string, all []configEntry) { configs[i][name] = all })
			if err != nil {
				return nil, c.explain("read the topic configs", err)
			}
		}
		for _, name := range chunk {
			v.compareConfigs(name, configs[0][name], configs[1][name])
			policy := policyOf(configs[0][name], configs[1][name])
			for _, id := range source[name].Partitions.Numbers() {
				v.partitions = append(v.partitions, &partition{topic: name, id: id, policy: policy})
			}
		}
	}
	return names, nil
}

// reportExcluded reports a topic that is not compared. MirrorMaker skips the names that start with two
// underscores, but only the user knows whether an application needs such a topic.
func (v *verifier) reportExcluded(name string, isIncluded bool) {
	mayBeNeeded := strings.HasPrefix(name, "__") && name != "__remote_log_metadata"
	if mayBeNeeded && isIncluded && v.hasDefaultExclusions {
		v.add(finding{levelInconclusive, "topic", "skipped by default; set --exclude-topics to compare it or to skip it", ""}, name)
		return
	}
	v.warnf("topic", name, "excluded, and not compared")
}

func findConfig(all []configEntry, name string) (e configEntry, found bool) {
	i := slices.IndexFunc(all, func(e configEntry) bool { return e.Name == name })
	if i < 0 {
		return e, false
	}
	return all[i], true
}

func configValue(all []configEntry, name string) string {
	e, _ := findConfig(all, name)
	return client.StringOrEmpty(e.Value)
}

// compareConfigs compares effective values, because MirrorMaker does not copy those that a topic
// inherits from a static broker config.
func (v *verifier) compareConfigs(topic string, source, target []configEntry) {
	for _, from := range source {
		to, found := findConfig(target, from.Name)
		want, got := client.StringOrEmpty(from.Value), client.StringOrEmpty(to.Value)
		isDefault := from.Source == kmsg.ConfigSourceDefaultConfig
		switch {
		case slices.Contains(v.ignoredConfigs, from.Name), strings.HasSuffix(from.Name, ".replication.throttled.replicas"):
		case !found && isDefault, found && isSameValue(want, got):
		case !found:
			v.errorf("topic", topic, "%s: %q on the source, unknown on the target", from.Name, want)
		case isDefault && to.Source == kmsg.ConfigSourceDefaultConfig:
			v.warnf("topic", topic, "default of %s: %q on the source, %q on the target", from.Name, want, got)
		default:
			v.errorf("topic", topic, "%s: %q on the source, %q on the target", from.Name, want, got)
		}
	}
}

// isSameValue ignores the case of words, the order of lists and the notation of fractions.
func isSameValue(a, b string) bool {
	if strings.ContainsAny(a+b, ".") {
		x, xErr := strconv.ParseFloat(a, 64)
		y, yErr := strconv.ParseFloat(b, 64)
		if xErr == nil && yErr == nil {
			return x == y
		}
	}
	words := func(text string) []string { return slices.Sorted(slices.Values(splitList(strings.ToLower(text)))) }
	return slices.Equal(words(a), words(b))
}
