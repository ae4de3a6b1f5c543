package metadata

import "fmt"

// maxTopicNameLength is the maximum length of a topic name. A directory name must fit it, a dash
// and a partition number.
const maxTopicNameLength = 249

// CheckTopicName validates a topic name by Kafka's rules.
func CheckTopicName(name string) error {
	if name == "" || name == "." || name == ".." || len(name) > maxTopicNameLength {
		return fmt.Errorf("invalid topic name %q: must not be . or .., and must have 1 to %d characters", name, maxTopicNameLength)
	}
	for _, r := range name {
		if !(r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || r == '.' || r == '_' || r == '-') {
			return fmt.Errorf("invalid topic name %q: character %q is not one of a-z A-Z 0-9 . _ -", name, r)
		}
	}
	return nil
}
