package main

import (
	"slices"
	"strings"
)

// otherSynonyms are the topic configs whose broker configs have another unit, or no effect.
var otherSynonyms = []string{
	"retention.ms", "segment.ms", "segment.jitter.ms", "flush.messages", "flush.ms", "preallocate", "remote.copy.lag.bytes", "remote.copy.lag.ms",
}

func init() {
	intendedDifferences = append(intendedDifferences, intendedDifference{
		name: "Synonyms of topic configs in DescribeConfigs",
		matches: func(d difference) bool {
			kafka, barnabas := d.lines()
			return strings.HasPrefix(d.step, "alter-topic") && slices.EqualFunc(kafka, barnabas, func(a, b string) bool {
				if strings.HasPrefix(a, "min.insync.replicas=") {
					return strings.Replace(strings.Replace(a, `, min.insync.replicas="1" DYNAMIC_DEFAULT_BROKER_CONFIG`, "", 1),
						"DYNAMIC_DEFAULT_BROKER_CONFIG", "DEFAULT_CONFIG", 1) == b
				}
				a, _, _ = strings.Cut(a, ", ")
				b, _, _ = strings.Cut(b, ", ")
				name, _, _ := strings.Cut(a, "=")
				return a == b && slices.Contains(otherSynonyms, name)
			})
		},
	})
}
