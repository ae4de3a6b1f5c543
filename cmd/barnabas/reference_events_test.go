package main

import (
	"slices"
	"strings"

	"barnabas/core/event"
)

func eventsReference() string {
	var b strings.Builder
	b.WriteString(generatedHeader + `# Log events

Every line of the broker's log is one of these events. Their names and attributes are stable, and their texts are not.
[OPERATING](OPERATING.md#logging) describes the formats, and how to set the level of each logger below.
` + "The `process` events are always logged. Some lines have further attributes: `node` with `--brokers`, `listener` for\n" +
		"the keys of OAuth tokens, and `suppressed` for the lines that a rate limit has dropped.\n")
	component := ""
	for _, e := range event.All() {
		if e.Component() != component {
			component = e.Component()
			b.WriteString("\n## " + component + "\n\n| Event | Level | Attributes | Meaning |\n|---|---|---|---|\n")
		}
		keys := slices.DeleteFunc(slices.Clone(e.Keys), func(key string) bool { return key == "_" })
		markdownRow(&b, inlineCode(e.Name), e.Level.String(), strings.Join(keys, ", "), e.Description)
	}
	return b.String()
}
