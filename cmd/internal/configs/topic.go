package configs

import (
	"strings"

	"barnabas/cmd/internal/cli"
	"barnabas/core/config"
)

// ParseTopicConfigs parses key=value arguments. It checks the names locally, which fails sooner
// than the broker does and can suggest the closest name.
func ParseTopicConfigs(words []string) (map[string]*string, error) {
	settings := make(map[string]*string)
	for _, word := range words {
		name, value, found := strings.Cut(word, "=")
		if !found {
			return nil, cli.Usagef("%q: want key=value", cli.RedactAfterName(word))
		}
		if err := CheckTopicConfigName(name); err != nil {
			return nil, err
		}
		value = cli.NormalizeConfigValue(name, value)
		settings[name] = &value
	}
	return settings, nil
}

// CheckTopicConfigName returns a usage error, with the closest name, for an unknown topic config.
func CheckTopicConfigName(name string) error {
	if _, found := config.FindTopic(name); found {
		return nil
	}
	var all []string
	for _, row := range config.TopicRows() {
		all = append(all, row.Name)
	}
	return cli.Usagef("unknown topic config %s%s", name, config.Hint(name, all))
}
