package codes

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
)

// TestEveryCodeIsExplained also compares the names with franz-go's.
func TestEveryCodeIsExplained(t *testing.T) {
	all := All()
	if len(all) != len(adviceByCode) {
		t.Errorf("%d codes, %d explanations", len(all), len(adviceByCode))
	}
	for _, c := range all {
		if c.Meaning == "" || c.Cause == "" || c.Remedy == "" {
			t.Errorf("%s is not explained", c.Name)
		}
		theirs := kerr.TypedErrorForCode(c.Number)
		if c.Number == 0 || c.Number == 6 || theirs == nil || theirs.Code != c.Number {
			continue // kerr lacks the code, or has an obsolete name for it (6)
		}
		if theirs.Message != c.Name {
			t.Errorf("%d is %s, and kerr says %s", c.Number, c.Name, theirs.Message)
		}
	}
}

func TestFind(t *testing.T) {
	for word, want := range map[string]string{
		"6": "NOT_LEADER_OR_FOLLOWER", "-1": "UNKNOWN_SERVER_ERROR", "0": "NONE", "not_controller": "NOT_CONTROLLER",
		"NotLeaderOrFollowerException": "NOT_LEADER_OR_FOLLOWER", "unknown-topic-id": "UNKNOWN_TOPIC_ID", "InvalidTopicException": "INVALID_TOPIC_EXCEPTION",
	} {
		if c, err := Find(word); err != nil || c.Name != want {
			t.Errorf("%s: %s, %v", word, c.Name, err)
		}
	}
	for word, want := range map[string]string{
		"9999": "unknown error code 9999: Kafka's codes are -1 to 136", "-2": "unknown error code -2: Kafka's codes are -1 to 136",
		"not-controler": `unknown error "not-controler"; the nearest is NOT_CONTROLLER`,
	} {
		if _, err := Find(word); err == nil || err.Error() != want {
			t.Errorf("%s: %v", word, err)
		}
	}
}
