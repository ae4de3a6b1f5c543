package start

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"barnabas/cmd/internal/cli"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/net/server"
)

// declaredTopics parses the values of --topic and of topicsEnv. Each may list several topics.
func declaredTopics(flags []string, variable string) (all []server.Topic, err error) {
	declaredBy := make(map[string]string)
	for _, source := range [][2]string{{topicsEnv, variable}, {"--topic", strings.Join(flags, ",")}} {
		for word := range strings.FieldsSeq(strings.ReplaceAll(source[1], ",", " ")) {
			topic, err := parseTopic(word)
			switch i := slices.IndexFunc(all, func(t server.Topic) bool { return t.Name == topic.Name }); {
			case err != nil:
				return nil, cli.Usagef("%s %q: %v", source[0], word, err)
			case i < 0:
				all = append(all, topic)
			case declaredBy[topic.Name] != source[0]: // the flag overrides the variable
				all[i] = topic
			case all[i] != topic:
				return nil, cli.Usagef("%s %q: the topic is already declared with other counts", source[0], word)
			}
			declaredBy[topic.Name] = source[0]
		}
	}
	if slices.Contains(flags, "") { // probably an unset shell variable
		return nil, cli.Usagef(`--topic "": %v`, errTopicSyntax)
	}
	return all, nil
}

var errTopicSyntax = errors.New("want NAME[:PARTITIONS[:REPLICAS]], such as orders:3")

func parseTopic(word string) (topic server.Topic, err error) {
	parts := strings.Split(word, ":")
	if len(parts) > 3 {
		return topic, errTopicSyntax
	}
	if err := metadata.CheckTopicName(parts[0]); err != nil {
		return topic, err
	}
	if protocol.IsInternal(parts[0]) {
		return topic, errors.New("the broker creates this internal topic itself")
	}
	var counts [2]int64
	for i, text := range parts[1:] {
		if counts[i], err = strconv.ParseInt(text, 10, [2]int{32, 16}[i]); err != nil || counts[i] < 1 {
			return topic, fmt.Errorf("invalid %s %q; %w", [2]string{"partition count", "replication factor"}[i], text, errTopicSyntax)
		}
	}
	return server.Topic{Name: parts[0], Partitions: int32(counts[0]), Replicas: int16(counts[1])}, nil
}
