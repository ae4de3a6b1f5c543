package chaos

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"

	"barnabas/net/textfile"

	"github.com/twmb/franz-go/pkg/kgo"
)

// The limits of what --output-command may print. Each line takes a few hundred bytes of memory.
const (
	maxListingBytes = 64 << 20
	maxListingLines = 5 * maxInputRecords
)

var errLongListing = fmt.Errorf("--output-command has printed more than %d MiB or %d lines", maxListingBytes>>20, maxListingLines)

// listingBuffer fails a write beyond those limits, which closes the command's pipe.
type listingBuffer struct {
	text  []byte
	lines int
	err   error
}

func (b *listingBuffer) Write(text []byte) (int, error) {
	b.lines += bytes.Count(text, []byte("\n"))
	if len(b.text)+len(text) > maxListingBytes || b.lines > maxListingLines {
		b.err = errLongListing
		return 0, b.err
	}
	b.text = append(b.text, text...)
	return len(text), nil
}

// listOutputs returns the lines of --output-command as records. A tab ends the key, which is the ID.
func (r *seedRun) listOutputs() (all []*kgo.Record, err error) {
	if r.outputCommand == "" {
		return nil, nil
	}
	var listing listingBuffer
	if err := r.runShell(shellCall{flag: "output-command", command: r.outputCommand, stdout: &listing}); err != nil {
		return nil, cmp.Or(listing.err, err)
	}
	text, err := io.ReadAll(textfile.NewReader(bytes.NewReader(listing.text)))
	if err != nil {
		return nil, fmt.Errorf("--output-command: %w", err)
	}
	number := int64(0)
	for line := range bytes.Lines(text) {
		number++
		if len(bytes.TrimSpace(line)) > 0 {
			key, value, _ := bytes.Cut(bytes.TrimRight(line, "\r\n"), []byte("\t"))
			all = append(all, &kgo.Record{Key: key, Value: value, Offset: number})
		}
	}
	return all, nil
}

var errStaleOutputs = errors.New("--output-command prints outputs before the service has started; " +
	"reset them with --setup, or keep them in $" + stateDirEnv)

// checkNoOutputs rejects the outputs of an earlier run, which would hide every loss. A check of the
// user's may have initial rows, such as balances, if they are the same in every run.
func (r *seedRun) checkNoOutputs() error {
	outputs, err := r.listOutputs()
	if errors.Is(err, errLongListing) { // other errors are expected, because the service may create its table
		return err
	}
	var lines []string
	for _, o := range outputs {
		lines = append(lines, fmt.Sprintf("%s\t%s", o.Key, o.Value))
	}
	slices.Sort(lines)
	if !r.hasWorked && !r.matchesIDs() {
		r.initialLines = lines
	}
	if !slices.Equal(lines, r.initialLines) {
		return errStaleOutputs
	}
	return nil
}
