package doctor

import (
	"bufio"
	"errors"
	"path/filepath"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/barnabas/internal/batches"
	"barnabas/cmd/barnabas/internal/cli"
	"barnabas/cmd/barnabas/internal/text"
	"barnabas/core/storage"
	"barnabas/core/storage/segment"
)

// dumpRecords prints a segment's records in the form that produce reads. It returns the number of
// bytes that are not intact batches.
func dumpRecords(p *cli.Program, path string) (skipped int64, err error) {
	absolute, err := filepath.Abs(path)
	if err != nil {
		return 0, err
	}
	file := batches.File{Path: path, Partition: -1, MayBePadded: true}
	if dir, err := segment.ParsePartitionDir(filepath.Base(filepath.Dir(absolute))); err == nil {
		file.Topic, file.Partition = dir.Topic, dir.Partition
	}
	// The other formats hide the secrets in metadata records.
	if !storage.HoldsRecords(filepath.Base(path)) || file.Topic == "__cluster_metadata" {
		return 0, errors.New("--output records needs a .log file of a topic")
	}
	out := bufio.NewWriter(p.Stdout)
	skipped, err = file.Read(func(r *kgo.Record) error {
		_, err := out.Write(text.AppendJSON(out.AvailableBuffer(), r))
		return err
	})
	if failed := out.Flush(); failed != nil {
		return 0, outputError{failed}
	}
	return skipped, err
}
