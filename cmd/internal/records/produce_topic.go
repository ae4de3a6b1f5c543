package records

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"barnabas/cmd/internal/client"
)

// targetTopic is what produce knows about its topic when it starts.
type targetTopic struct {
	name    string
	isNew   bool              // the topic does not exist, so configs has what it would be created with
	configs map[string]string // the effective configs
	err     error             // why configs is unknown
}

// describeTarget reads the topic's configs, and with needsDefaults also those that a new topic would
// get. It creates nothing.
func describeTarget(s *client.Session, name string, needsDefaults bool) targetTopic {
	t := targetTopic{name: name, configs: map[string]string{}}
	configs, err := t.listConfigs(s, needsDefaults)
	// A broker may not have heard of a topic that was just created.
	for deadline := time.Now().Add(client.BriefTimeout); errors.Is(err, kerr.TopicAlreadyExists) && time.Now().Before(deadline); {
		time.Sleep(retryBackoff)
		configs, err = t.listConfigs(s, needsDefaults)
	}
	for _, c := range configs {
		t.configs[c.Key] = c.MaybeValue()
	}
	if err == nil && len(configs) == 0 { // CreateTopics omits the configs that the user may not describe
		err = kerr.TopicAuthorizationFailed
	}
	t.err = client.BrokerError(err, "")
	return t
}

// listConfigs also sets isNew.
func (t *targetTopic) listConfigs(s *client.Session, needsDefaults bool) (configs []kadm.Config, err error) {
	described, err := s.Admin.DescribeTopicConfigs(s.Ctx, t.name)
	if err == nil && len(described) == 1 {
		configs, err = described[0].Configs, described[0].Err
	}
	t.isNew = errors.Is(err, kerr.UnknownTopicOrPartition)
	if !t.isNew || !needsDefaults {
		return configs, err
	}
	created, err := s.Admin.ValidateCreateTopics(s.Ctx, -1, -1, nil, t.name)
	return slices.Collect(maps.Values(created[t.name].Configs)), cmp.Or(err, created[t.name].Err)
}

// maxMessageBytes returns the topic's max.message.bytes, or 0 if it is unknown.
func (t *targetTopic) maxMessageBytes() int {
	maximum, _ := strconv.Atoi(t.configs["max.message.bytes"])
	return maximum
}

func (t *targetTopic) hasPolicy(policy string) bool {
	return slices.Contains(strings.Fields(strings.ReplaceAll(t.configs["cleanup.policy"], ",", " ")), policy)
}

// assumedRetention applies if the topic's retention is unknown. It lets a pipeline of new records pass.
const assumedRetention = time.Hour

// expiryCheck returns a function that rejects a timestamp that the topic's retention has passed: the
// broker would acknowledge the record, and could delete it at its next check.
func (t *targetTopic) expiryCheck() func(timestamp time.Time) error {
	const flags = "add --new-timestamps to use the current time, or --allow-expiry"
	retentionMs, err := strconv.ParseInt(t.configs["retention.ms"], 10, 64)
	remedy := "barnabas topic alter " + t.name + " --set retention.ms=-1"
	if t.isNew {
		remedy = "barnabas topic create " + t.name + " -c retention.ms=-1"
	}
	reason := fmt.Sprintf("topic %s would delete the record at once (retention.ms=%d); run %s, or %s", t.name, retentionMs, remedy, flags)
	switch {
	case t.err != nil:
		retentionMs = assumedRetention.Milliseconds()
		reason = fmt.Sprintf("topic %s may delete the record at once, and its retention cannot be read (%v); %s", t.name, t.err, flags)
	case err != nil || retentionMs < 0 || !t.hasPolicy("delete") || t.configs["message.timestamp.type"] == "LogAppendTime":
		return func(time.Time) error { return nil }
	}
	return func(timestamp time.Time) error {
		// A record without a timestamp has a negative one, and ages from the time of its write.
		ms := timestamp.UnixMilli()
		if ms < 0 || time.Now().UnixMilli()-ms <= retentionMs {
			return nil
		}
		return fmt.Errorf("the timestamp is %s, so %s", timestamp.UTC().Format(time.RFC3339), reason)
	}
}
