package agreement

import (
	"fmt"
	"strings"
	"time"

	"barnabas/cmd/internal/cli"
)

// Difference is an offset at which replicas disagree.
type Difference struct {
	Offset   int64     `json:"offset"`
	Variants []Variant `json:"variants"`
}

// Variant is what some of the replicas have at an offset.
type Variant struct {
	Brokers []int32 `json:"brokers"`
	Has     string  `json:"has"`
}

// Error makes a Difference an error, which ends a scan.
func (d *Difference) Error() string {
	var b strings.Builder
	fmt.Fprintf(&b, "replicas differ at offset %d", d.Offset)
	for _, v := range d.Variants {
		fmt.Fprintf(&b, "\n  broker %s: %s", cli.JoinIDs(v.Brokers), v.Has)
	}
	return b.String()
}

func (d *Difference) add(broker int32, has string) {
	for i := range d.Variants {
		if v := &d.Variants[i]; v.Has == has {
			v.Brokers = append(v.Brokers, broker)
			return
		}
	}
	d.Variants = append(d.Variants, Variant{[]int32{broker}, has})
}

func differenceAt(offset int64, row []cell) *Difference {
	d := &Difference{Offset: offset}
	for _, c := range row {
		d.add(c.broker, c.record.describe())
	}
	return d
}

func (r *summary) describe() string {
	if r == nil {
		return "no record"
	}
	text := "record"
	if r.isTombstone {
		text = "tombstone"
	}
	if r.isAborted {
		text = "aborted " + text
	} else if r.isTransactional {
		text = "transactional " + text
	}
	if r.keyBytes > len(r.keyPrefix) {
		text += fmt.Sprintf(", key %q...", r.keyPrefix)
	} else if r.keyBytes >= 0 {
		text += fmt.Sprintf(", key %q", r.keyPrefix[:r.keyBytes])
	}
	return fmt.Sprintf("%s, time %s, checksum %08x", text, time.UnixMilli(r.timestamp).UTC().Format(time.RFC3339), r.checksum)
}
