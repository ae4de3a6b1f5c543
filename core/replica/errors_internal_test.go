package replica

import (
	"errors"
	"testing"

	"barnabas/core/protocol"
	"barnabas/core/storage"
)

// CheckAppend and Append return the same errors: a Kafka error code, or storage.ErrBusy.
func TestAppendErrorsHaveCodes(t *testing.T) {
	for _, c := range []struct{ from, want error }{
		{nil, nil},
		{storage.ErrBusy, storage.ErrBusy},
		{storage.ErrStopping, protocol.ErrNotLeaderOrFollower},
		{errors.New("the disk is full"), protocol.ErrKafkaStorageError},
	} {
		if got := appendError(c.from); !errors.Is(got, c.want) || c.want == nil && got != nil {
			t.Errorf("%v becomes %v, want %v", c.from, got, c.want)
		}
	}
}
