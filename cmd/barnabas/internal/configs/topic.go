package main

import (
	"strings"

	"barnabas/core/config"
)

// topicSettings reads --config flags and checks the names: a broker's answer comes later and knows no nearest match.
func topicSettings(words []string) (map[string]*string, error) {
	settings := make(map[string]*string)
	for _, word := range words {
		name, value, found := strings.Cut(word, "=")
		if !found {
			return nil, usagef("%q is no setting; write key=value", nameIn(word))
		}
		if err := knownTopicSetting(name); err != nil {
			return nil, err
		}
		value = settingValue(name, value)
		settings[name] = &value
	}
	return settings, nil
}

func knownTopicSetting(name string) error {
	if _, found := config.FindTopic(name); found {
		return nil
	}
	var all []string
	for _, row := range config.TopicRows() {
		all = append(all, row.Name)
	}
	return usagef("there is no topic setting %s%s", name, config.Hint(name, all))
}
