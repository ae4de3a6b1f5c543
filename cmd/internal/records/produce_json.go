package records

import (
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/text"
)

// maxJSONExpansion bounds the bytes of JSON per byte of a record. The worst case is an empty
// header, which takes two bytes in a record.
const maxJSONExpansion = 12

func (f *ProduceFlags) isJSONInput() bool { return f.input == "json" }

// checkInput rejects the flags that do not apply to the input format.
func (f *ProduceFlags) checkInput() error {
	switch {
	case f.isJSONInput() && (f.keySeparator != "" || f.hasNullText || f.raw):
		return cli.Usagef("--input json cannot be used with --key-separator, --null or --raw")
	case f.keepPartitions && (!f.isJSONInput() || f.Partition != -1):
		return cli.Usagef("--keep-partitions needs --input json and cannot be used with --partition")
	case (f.newTimestamps || f.allowExpiry) && !f.isJSONInput():
		return cli.Usagef("--new-timestamps and --allow-expiry need --input json")
	}
	return cli.OneOf("input", f.input, "text", "json")
}

// parseJSON converts a line of JSON input to a record.
func (f *ProduceFlags) parseJSON(line []byte) (*kgo.Record, error) {
	r, err := text.ParseJSON(line)
	if err == nil && f.keepPartitions && r.Partition < 0 {
		return nil, errors.New(`--keep-partitions needs a partition number in the field "partition"`)
	}
	if err == nil && f.newTimestamps {
		r.Timestamp = time.Time{}
	}
	return r, err
}
