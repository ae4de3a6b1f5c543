package chaos

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/text"
	"barnabas/sim/delivery"
)

// The limits of a seed's input, because the brokers keep three copies of each topic in memory.
const (
	maxInputRecords     = 200_000
	maxInputBytes       = 64 << 20
	maxInputRecordBytes = 900 << 10 // a batch may have about 1 MB
)

// generatedKeys is the number of keys if the key is not the ID.
const generatedKeys = 16

// inputSource provides the records of the input topic: those of a file, or generated ones.
type inputSource struct {
	file, format, keySeparator string
	rate                       int

	id       matcher
	topics   []string
	records  []*kgo.Record // of the file
	idAdvice string        // "" unless some of them have the same ID

	numberOffset int // added to the numbers of generated records; see experiment.runSeed
}

func (s *inputSource) register(flags *pflag.FlagSet) {
	flags.IntVar(&s.rate, "rate", 50, "generated `records` per second")
	flags.StringVarP(&s.file, "file", "f", "", "feed the lines of this `file`, up to 64 MiB, instead of generated records")
	flags.StringVar(&s.format, "file-format", "text", "`format` of a line: text, or json as from consume --output json")
	flags.StringVarP(&s.keySeparator, "key-separator", "K", "", "`TEXT` between key and value on a line; \\t is a tab")
}

func (s *inputSource) validate(flags *pflag.FlagSet, duration time.Duration) (err error) {
	switch {
	case s.file == "" && (flags.Changed("file") || flags.Changed("file-format") || flags.Changed("key-separator")):
		return cli.Usagef("no --file is given")
	case s.file != "" && flags.Changed("rate"):
		return cli.Usagef("--rate does not apply to --file, whose records are spread over --duration")
	case s.format == "json" && s.keySeparator != "":
		return cli.Usagef("--key-separator does not apply to --file-format json")
	case s.rate < 1 || s.file == "" && float64(s.rate)*duration.Seconds() > maxInputRecords:
		return cli.Usagef("--rate: got %d, want at least 1, and at most %d records in --duration", s.rate, maxInputRecords)
	}
	if s.keySeparator, err = text.Unescape(s.keySeparator); err != nil {
		return cli.Usagef("--key-separator: %v", err)
	}
	return cli.OneOf("file-format", s.format, "text", "json")
}

// load reads the file, if there is one, and verifies that its records can be checked.
func (s *inputSource) load(p *cli.Program, c *check) error {
	s.id, s.topics = c.inputID, c.sources()
	if s.file == "" {
		return nil
	}
	in := p.Stdin
	if s.file != "-" {
		file, err := os.Open(s.file)
		if err != nil {
			return err
		}
		defer file.Close()
		in = file
	}
	limited := &io.LimitedReader{R: in, N: maxInputBytes + 1}
	lines := text.NewLineReader(limited)
	lines.Separator, lines.MaxBytes, lines.Text = s.keySeparator, maxInputRecordBytes, true
	flawless := delivery.NewChecker("", "")
	for {
		r, number, err := lines.Next()
		switch {
		case limited.N == 0 || len(s.records) > maxInputRecords:
			return fmt.Errorf("%s exceeds the limit of %d MiB or %d records", s.file, maxInputBytes>>20, maxInputRecords)
		case errors.Is(err, io.EOF) && len(s.records) == 0:
			return fmt.Errorf("%s has no records", s.file)
		case errors.Is(err, io.EOF) && c.expects(delivery.Ordered) && !flawless.CanCheckOrder():
			return fmt.Errorf("%s: %w", s.file, errNoOrder)
		case errors.Is(err, io.EOF):
			return nil
		case err == nil && r.Key == nil && len(bytes.TrimSpace(r.Value)) == 0:
			continue
		case err == nil && s.format == "json":
			r, err = s.parseJSON(r.Value)
		}
		if err != nil {
			return fmt.Errorf("%s: line %d: %w", s.file, number, err)
		}
		id, hasID := s.id.id(r)
		if !hasID && c.matchesIDs() {
			return fmt.Errorf("%s: line %d has no %v; see --key-separator and --match", s.file, number, s.id)
		}
		flawless.AddInput(id, r.Key, delivery.Position{})
		flawless.AddOutput(id, delivery.Position{})
		s.records = append(s.records, r)
	}
}

// parseJSON parses a line of the file. Its topic applies only if there is a choice.
func (s *inputSource) parseJSON(line []byte) (*kgo.Record, error) {
	r, err := text.ParseJSON(line)
	if err != nil || len(s.topics) < 2 {
		return r, err
	}
	var named struct{ Topic string }
	if err := json.Unmarshal(line, &named); err != nil {
		return nil, err
	}
	if named.Topic != "" && !slices.Contains(s.topics, named.Topic) {
		return nil, fmt.Errorf("topic %q is not an --input", named.Topic)
	}
	r.Topic = named.Topic
	return r, nil
}

// total returns the number of records that a seed feeds.
func (s *inputSource) total(duration time.Duration) int {
	if s.file != "" {
		return len(s.records)
	}
	return int(float64(s.rate) * duration.Seconds())
}

// record returns a new copy of the record with this index. The input topics take turns.
func (s *inputSource) record(index int) *kgo.Record {
	topic := s.topics[index%len(s.topics)]
	if s.file != "" {
		r := s.records[index]
		return &kgo.Record{Topic: cmp.Or(r.Topic, topic), Key: r.Key, Value: r.Value, Headers: r.Headers}
	}
	number := s.numberOffset + index + 1
	id := fmt.Sprint("record-", number)
	r := &kgo.Record{Topic: topic, Key: []byte(id), Headers: []kgo.RecordHeader{{Key: "id", Value: []byte(id)}}}
	fields := map[string]any{"id": id, "number": number}
	switch s.id.part {
	case "header":
		if s.id.name != "id" {
			r.Headers = append(r.Headers, kgo.RecordHeader{Key: s.id.name, Value: []byte(id)})
		}
	case "json":
		path := strings.Split(s.id.name, ".")
		var nested any = id
		for _, name := range slices.Backward(path[1:]) {
			nested = map[string]any{name: nested}
		}
		if s.id.name != "number" {
			fields[path[0]] = nested
		}
	}
	if s.id.part != "key" {
		r.Key = fmt.Append(nil, "key-", number%generatedKeys)
	}
	r.Value, _ = json.Marshal(fields) // strings and numbers always have an encoding
	return r
}
