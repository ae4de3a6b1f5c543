package doctor

import (
	"bufio"
	"errors"
	"path/filepath"
	"regexp"
	"strconv"

	"barnabas/core/storage/inspect"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/internal/batches"
	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/text"
	"barnabas/core/storage"
)

// partitionDir matches TOPIC-PARTITION, with the suffix of a directory that is no longer served.
var partitionDir = regexp.MustCompile(`^(.+)-(\d{1,9})(?:\.\w+-(?:delete|future|stray))?$`)

// dumpRecords prints a segment's committed records in the form that produce reads. It returns the
// number of bytes that are not intact batches.
func dumpRecords(p *cli.Program, export *batches.Export, path string) (skipped int64, err error) {
	absolute, err := filepath.Abs(path)
	if err != nil {
		return 0, err
	}
	file := batches.File{Path: path, Partition: -1}
	if parts := partitionDir.FindStringSubmatch(filepath.Base(filepath.Dir(absolute))); parts != nil {
		partition, _ := strconv.Atoi(parts[2]) // at most nine digits
		file.Topic, file.Partition = parts[1], int32(partition)
	}
	// The other formats hide the secrets in metadata records.
	if !storage.HoldsRecords(filepath.Base(path)) || file.Topic == "__cluster_metadata" {
		return 0, errors.New("--output records needs a .log file of a topic")
	}
	inspected, err := openInspected(path)
	if err != nil {
		return 0, err
	}
	defer inspected.close()
	// The inspection tells padding from the remains of a batch.
	found, err := inspect.Decode(inspected.File, inspect.Options{}, func(storage.Item) error { return nil })
	file.MayBePadded = err == nil && found.Corrupt == 0
	out := bufio.NewWriter(p.Stdout)
	skipped, err = export.Read(file, func(r *kgo.Record) error {
		_, err := out.Write(text.AppendJSON(out.AvailableBuffer(), r))
		return err
	})
	if failed := out.Flush(); failed != nil {
		return 0, outputError{failed}
	}
	return skipped, err
}
