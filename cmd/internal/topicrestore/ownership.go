package topicrestore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/client"
)

// runConfig stores the number of the newest run, in the way that stampConfig stores the stamp.
const runConfig = "message.timestamp.after.max.ms"

var errSuperseded = permanentError{errors.New("a newer run of the same command has taken over")}

// owner identifies the run that may write to a topic.
type owner struct {
	stamp stamp
	run   int64
}

// nextRun returns a number above the value of runConfig. The step is random, so that runs which
// begin together differ.
func nextRun(stored string) int64 {
	return max(int64(parseStamp(stored)), int64(stampPrefix)) + 1 + rand.Int64N(1<<32)
}

func (t *target) otherRestoreError() error {
	return permanentf("topic %q has an unfinished restore of other records; repeat that command with the same "+
		"--point, --until and --partial, or delete the topic", t.name)
}

// checkOwner returns nil if a broker knows this run as the topic's owner. That broker has then also
// applied the other configs of the copy, so it neither replaces timestamps nor deletes records.
func (t *target) checkOwner(ctx context.Context, broker int32, want owner) error {
	got, err := t.readOwner(ctx, broker)
	switch {
	case err != nil || got == want:
		return err
	case got.stamp == noStamp:
	case got.stamp != want.stamp:
		return t.otherRestoreError()
	case got.run > want.run:
		return errSuperseded
	default: // the broker's metadata is stale, or a run with a lower number has stored it later
		change := kadm.AlterConfig{Name: runConfig, Value: new(strconv.FormatInt(want.run, 10))}
		_, err = t.session.Admin.AlterTopicConfigs(ctx, []kadm.AlterConfig{change}, t.name)
	}
	return cmp.Or(err, fmt.Errorf("broker %d lacks the topic configs of the restore", broker))
}

func (t *target) readOwner(ctx context.Context, broker int32) (o owner, err error) {
	request := kmsg.NewPtrDescribeConfigsRequest()
	request.Resources = []kmsg.DescribeConfigsRequestResource{
		{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: t.name, ConfigNames: []string{stampConfig, runConfig}},
	}
	response, err := request.RequestWith(ctx, t.broker(broker))
	if err != nil {
		return o, err
	}
	for _, resource := range response.Resources {
		err = withMessage(kerr.ErrorForCode(resource.ErrorCode), client.StringOrEmpty(resource.ErrorMessage))
		for _, c := range resource.Configs {
			switch value := parseStamp(client.StringOrEmpty(c.Value)); c.Name {
			case stampConfig:
				o.stamp = value
			case runConfig:
				o.run = int64(value)
			}
		}
	}
	return o, err
}
