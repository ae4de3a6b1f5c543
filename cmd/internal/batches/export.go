package batches

import (
	"path/filepath"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/internal/cli"
	"barnabas/core/record"
	"barnabas/core/storage"
)

// Export reads files for a command whose output may be produced again. That would commit every
// record, so it omits those that were not committed.
type Export struct {
	includesAborted, includesUndecided bool

	aborted, undecided int // the omitted records
	decompressor       Decompressor

	markers   *markerIndex // read on demand
	markersOf string       // the directory or the quarantine file that markers covers
}

// NewExport declares the flags of an export.
func NewExport(flags *pflag.FlagSet) *Export {
	e := &Export{}
	flags.BoolVar(&e.includesAborted, "include-aborted", false, "also print the records of aborted transactions")
	flags.BoolVar(&e.includesUndecided, "include-undecided", false, "also print the records of transactions with an unknown outcome")
	return e
}

// IncludesUncommitted reports whether one of the flags is set.
func (e *Export) IncludesUncommitted() bool { return e.includesAborted || e.includesUndecided }

// Read visits the selected records of a file. It returns the number of bytes that are not intact
// batches.
func (e *Export) Read(f File, visit func(*kgo.Record) error) (skipped int64, err error) {
	var undecodable int64
	skipped, err = f.eachBatch(func(h *record.Header, batch []byte) error {
		records, err := f.decode(h, batch, &e.decompressor)
		if err != nil {
			undecodable += int64(len(batch))
		}
		result := committed
		if h.Attributes.IsTransactional() && len(records) > 0 {
			if err := e.loadMarkers(f.Path); err != nil {
				return err
			}
			result = e.markers.outcomeOf(h)
		}
		switch {
		case result == aborted && !e.includesAborted:
			e.aborted += len(records)
			return nil
		case result == undecided && !e.includesUndecided:
			e.undecided += len(records)
			return nil
		}
		for _, r := range records {
			if err := visit(r); err != nil {
				return err
			}
		}
		return nil
	})
	return skipped + undecodable, err
}

// loadMarkers reads the markers that can decide the transactions of a file. A segment's
// transaction may end in any later segment, whether or not the user has named that one.
func (e *Export) loadMarkers(path string) (err error) {
	source, read := path, readQuarantineMarkers
	if storage.HoldsRecords(filepath.Base(path)) {
		source, read = filepath.Dir(path), readPartitionMarkers
	}
	if e.markers == nil || e.markersOf != source {
		e.markers, err = read(source)
		e.markersOf = source
	}
	return err
}

// ReportOmitted prints what Read has omitted. It returns the exit code for that: undecided records
// may have been committed, so the output may be incomplete.
func (e *Export) ReportOmitted(p *cli.Program, command string) int {
	if e.aborted > 0 {
		p.Logf("%s: omitted %s of aborted transactions", command, cli.Pluralize(e.aborted, "record"))
	}
	if e.undecided == 0 {
		return cli.ExitOK
	}
	p.Logf("%s: omitted %s of undecided transactions, which may have committed or aborted; "+
		"--include-undecided prints them too", command, cli.Pluralize(e.undecided, "record"))
	return cli.ExitViolation
}
