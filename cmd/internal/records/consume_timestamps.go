package records

import (
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/internal/batches"
	"barnabas/cmd/internal/client"
)

// timestampReader corrects the timestamps that franz-go cannot represent, by fetching their batches
// again. A poll returns runs of one partition's records, so it keeps only the last fetch.
type timestampReader struct {
	session  *client.Session
	fetched  partitionID
	byOffset map[int64]int64
}

func (t *timestampReader) correct(r *kgo.Record) error {
	if !batches.MayHaveWrapped(r.Timestamp) {
		return nil
	}
	id := partitionID{r.Topic, r.Partition}
	ms, found := t.byOffset[r.Offset]
	if !found || t.fetched != id {
		f, err := (&client.Selection{}).Fetcher(t.session, r.Topic, r.Partition)(r.Offset)
		if err == nil {
			t.fetched = id
			t.byOffset, err = f.Timestamps(time.Now().Add(client.RetryTimeout))
		}
		ms, found = t.byOffset[r.Offset]
		if err == nil && !found {
			err = errors.New("the record was compacted away while it was being read")
		}
		if err != nil {
			return fmt.Errorf("%s[%d]@%d: cannot read the exact timestamp: %w", r.Topic, r.Partition, r.Offset, err)
		}
	}
	r.Timestamp = time.UnixMilli(ms)
	return nil
}
