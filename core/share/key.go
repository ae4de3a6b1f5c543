package share

import (
	"encoding/base64"
	"fmt"
	"strconv"
	"strings"

	"barnabas/core/protocol"
)

// Key identifies a share partition: a group and a topic partition.
type Key struct {
	Group     string
	Topic     protocol.UUID
	Partition int32
}

// String returns the key as it appears in FindCoordinator. Its hash selects the partition of
// __share_group_state.
func (k Key) String() string {
	return k.Group + ":" + k.Topic.String() + ":" + strconv.Itoa(int(k.Partition))
}

// ParseKey is the inverse of Key.String. Group IDs may contain colons. Errors: INVALID_REQUEST.
func ParseKey(text string) (k Key, err error) {
	invalid := fmt.Errorf("%w: %.100q is not GROUP:TOPIC-ID:PARTITION", protocol.ErrInvalidRequest, text)
	last := strings.LastIndexByte(text, ':')
	if last < 0 {
		return k, invalid
	}
	partition, err := strconv.ParseInt(text[last+1:], 10, 32)
	middle := strings.LastIndexByte(text[:last], ':')
	if err != nil || partition < 0 || middle <= 0 {
		return k, invalid
	}
	id, err := base64.RawURLEncoding.DecodeString(text[middle+1 : last])
	if err != nil || len(id) != len(k.Topic) {
		return k, invalid
	}
	k.Group, k.Partition = text[:middle], int32(partition)
	copy(k.Topic[:], id)
	return k, nil
}
