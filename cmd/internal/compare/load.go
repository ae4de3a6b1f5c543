package compare

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
)

// Load is what the applications do, and the faults.
type Load struct {
	Rate         int           `json:"rate"` // records per second
	RecordBytes  int           `json:"record_bytes"`
	BatchRecords int           `json:"batch_records"`
	Keys         string        `json:"keys"`
	KeySkew      int           `json:"key_skew_percent"`
	Transactions time.Duration `json:"transactions_ns"`
	Partitions   int           `json:"partitions"`
	Producers    int           `json:"producers"`
	Groups       int           `json:"groups"`
	Members      int           `json:"members"`
	Processing   time.Duration `json:"processing_time_ns"`
	BacklogAt    time.Duration `json:"backlog_reader_ns"`
	WarmUp       time.Duration `json:"warm_up_ns"`
	Duration     time.Duration `json:"duration_ns"`
	Deadline     time.Duration `json:"deadline_ns"`
	Faults       []string      `json:"faults"`
}

// DefaultLoad returns a light load, whose runs take little CPU time.
func DefaultLoad() Load {
	return Load{
		Rate: 500, RecordBytes: 100, BatchRecords: 10, Keys: "random", Partitions: 3, Producers: 3, Groups: 1,
		Duration: 10 * time.Second, Deadline: 100 * time.Millisecond,
	}
}

// Register declares the flags of the load, with its current values as their defaults.
func (l *Load) Register(flags *pflag.FlagSet) {
	flags.IntVar(&l.Rate, "rate", l.Rate, "records per second, of all producers together")
	flags.IntVar(&l.RecordBytes, "record-bytes", l.RecordBytes, "size of a record's value")
	flags.IntVar(&l.BatchRecords, "batch-records", l.BatchRecords, "records that the application sends at once, with one key")
	flags.StringVar(&l.Keys, "keys", l.Keys, "the records' `keys`: random, or none for the client's sticky partitioner")
	flags.IntVar(&l.KeySkew, "key-skew", l.KeySkew, "`percent` of the sends that have one hot key")
	cli.DurationVar(flags, &l.Transactions, "transactions", l.Transactions, "producers commit a transaction after this time")
	flags.IntVar(&l.Partitions, "partitions", l.Partitions, "partitions of the topic")
	flags.IntVar(&l.Producers, "producers", l.Producers, "producers, each of which writes to all partitions")
	flags.IntVar(&l.Groups, "groups", l.Groups, "consumer groups, each of which reads all partitions")
	flags.IntVar(&l.Members, "members", l.Members, "members of each group (default: one consumer that neither joins nor commits)")
	cli.DurationVar(flags, &l.Processing, "processing-time", l.Processing, "time that a member needs for a record")
	cli.DurationVar(flags, &l.BacklogAt, "backlog-reader", l.BacklogAt, "time at which one more consumer begins at the oldest record")
	cli.DurationVar(flags, &l.Duration, "duration", l.Duration, "virtual time of the load")
	cli.DurationVar(flags, &l.WarmUp, "warm-up", l.WarmUp, "virtual time before the load (default: 5s, more for long round trips or members)")
	cli.DurationVar(flags, &l.Deadline, "deadline", l.Deadline, "longest wait of a send that counts as available")
	flags.StringArrayVar(&l.Faults, "fault", l.Faults, "inject this `fault`, such as 'broker=2 kill for=3s'; may be repeated")
}

func (l *Load) batches() int {
	return int(math.Round(float64(l.Rate) * l.Duration.Seconds() / float64(l.BatchRecords)))
}

func (l *Load) String() string {
	text := fmt.Sprintf("%d records/s of %d bytes in sends of %d for %v; %s, %s, %s", l.Rate, l.RecordBytes, l.BatchRecords,
		l.Duration, cli.Pluralize(l.Partitions, "partition"), cli.Pluralize(l.Producers, "producer"), cli.Pluralize(l.Groups, "group"))
	if l.Members > 0 {
		text += " of " + cli.Pluralize(l.Members, "member")
	}
	if l.BacklogAt > 0 {
		text += fmt.Sprint(", a backlog reader at ", l.BacklogAt)
	}
	return text + "; faults: " + cmp.Or(strings.Join(l.Faults, ", "), "none")
}

func checkRange[T cmp.Ordered](name string, value, low, high T) error {
	if value < low || value > high {
		return fmt.Errorf("%s %v is out of range: must be %v to %v", name, value, low, high)
	}
	return nil
}

func (l *Load) check() error {
	switch {
	case l.Keys != "random" && l.Keys != "none":
		return fmt.Errorf("--keys is %q; want random or none", l.Keys)
	case l.Keys == "none" && l.KeySkew != 0:
		return errors.New("--key-skew needs keys")
	case l.Members == 0 && l.Processing != 0:
		return errors.New("--processing-time needs --members")
	}
	return cmp.Or(
		checkRange("--rate", l.Rate, 1, 100_000_000),
		checkRange("--record-bytes", l.RecordBytes, 16, 1<<24),
		checkRange("--batch-records", l.BatchRecords, 1, min(1<<16, 1<<27/max(l.RecordBytes, 1))),
		checkRange("--key-skew", l.KeySkew, 0, 100),
		checkRange("--transactions", l.Transactions, 0, time.Hour),
		checkRange("--partitions", l.Partitions, 1, 1000),
		checkRange("--producers", l.Producers, 1, 1000),
		checkRange("--groups", l.Groups, 0, 1000),
		checkRange("--members", l.Members, 0, 1000),
		checkRange("--processing-time", l.Processing, 0, time.Hour),
		checkRange("--duration", l.Duration, 100*time.Millisecond, time.Hour),
		checkRange("--warm-up", l.WarmUp, time.Second, time.Hour),
		checkRange("--deadline", l.Deadline, time.Microsecond, time.Hour),
		checkRange("--backlog-reader", l.BacklogAt, 0, l.Duration-time.Millisecond),
		checkRange("the number of batches (--rate × --duration / --batch-records)", l.batches(), 1, 2_000_000),
	)
}
