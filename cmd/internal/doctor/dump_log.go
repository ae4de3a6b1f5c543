package doctor

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"barnabas/core/storage/inspect"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/batches"
	"barnabas/cmd/internal/cli"
	"barnabas/core/storage"
)

const dumpLogHelp = `FILE is any file from a data directory of Barnabas or Apache Kafka: a journal segment or
checkpoint, a partition's .log, .index, .timeindex or .snapshot, leader-epoch-checkpoint,
partition.metadata, meta.properties, quorum-state and others. The type is detected from the name or
the first bytes. Files are opened read-only.

Every checksum is verified, and after corruption the dump resumes at the next intact item. Each
file is checked using only its own directory. After a crash the newest .log may have an incomplete
tail. That is not data loss, because the journal still has the data; barnabas doctor takes this
into account.

--output json prints one object per line. --output records prints the committed records of a topic's
.log files, in the form that produce --input json reads. A record is undecided if the files in its
directory do not show how its transaction ended.

Exit codes: 0 success, 1 a file is unreadable or of an unknown type, 2 usage error, 6 corruption
was found or undecided records were omitted.
`

// dumpLogFlags are the flags of "barnabas dump-log".
type dumpLogFlags struct {
	inspect.Options
	output string
	export *batches.Export
}

func prepareDumpLog(p *cli.Program, flags *pflag.FlagSet) func() int {
	var f dumpLogFlags
	flags.BoolVar(&f.Entries, "entries", false, "print the entries of journal commits")
	flags.BoolVar(&f.Records, "records", false, "print the records of uncompressed batches, decoding metadata records")
	flags.StringVar(&f.output, "output", "table", "output `format`: table, json or records")
	f.export = batches.NewExport(flags)
	return func() int {
		if err := cli.OneOf("output", f.output, "table", "json", "records"); err != nil {
			return p.FailUsage(dumpLogPath, err)
		}
		if f.output != "records" && f.export.IncludesUncommitted() {
			return p.FailUsage(dumpLogPath, cli.Usagef("--include-aborted and --include-undecided need --output records"))
		}
		if flags.NArg() == 0 {
			return p.FailUsage(dumpLogPath, cli.Usagef("specify at least one FILE"))
		}
		return dumpLog(p, f, flags.Args())
	}
}

const dumpLogPath = "barnabas dump-log"

// dumpLog dumps each file, and continues after one that cannot be read.
func dumpLog(p *cli.Program, f dumpLogFlags, paths []string) int {
	code := cli.ExitOK
	for _, path := range paths {
		var found inspect.Result
		var skipped int64
		var err error
		if f.output == "records" {
			skipped, err = dumpRecords(p, f.export, path)
		} else {
			found, err = dumpFile(p, f, path)
		}
		var unwritable outputError
		switch {
		case errors.As(err, &unwritable):
			return p.Fail("barnabas", unwritable.cause)
		case err != nil:
			p.Fail(dumpLogPath, fmt.Errorf("%s: %w", path, err))
			code = max(code, cli.ExitFailure)
		case skipped > 0:
			p.Logf("%s: %s: DAMAGED: skipped %d bytes that are not intact batches", dumpLogPath, path, skipped)
			code = cli.ExitViolation
		}
		if found.Corrupt > 0 {
			p.Logf("%s: %s: DAMAGED in %d places", dumpLogPath, path, found.Corrupt)
			code = cli.ExitViolation
		}
	}
	return max(code, f.export.ReportOmitted(p, dumpLogPath))
}

// outputError is a failure to write to stdout.
type outputError struct{ cause error }

func (e outputError) Error() string { return e.cause.Error() }

func dumpFile(p *cli.Program, f dumpLogFlags, path string) (found inspect.Result, err error) {
	file, err := openInspected(path)
	if err != nil {
		return found, err
	}
	defer file.close()
	out := bufio.NewWriterSize(p.Stdout, 64<<10)
	show := writeItem
	if f.output == "json" {
		show = writeItemJSON
	}
	_ = show(out, storage.Item{Kind: "file", Fields: []storage.Field{{Name: "path", Value: path}, {Name: "bytes", Value: file.Size}}})
	found, err = inspect.Decode(file.File, f.Options, func(i storage.Item) error {
		if err := show(out, i); err != nil {
			return outputError{err}
		}
		return nil
	})
	if err == nil {
		_ = show(out, storage.Item{Kind: "end", Fields: []storage.Field{{Name: "is", Value: found.Kind}, {Name: "damaged", Value: found.Corrupt}}})
	}
	if failed := out.Flush(); failed != nil {
		return found, outputError{failed}
	}
	return found, err
}

// inspectedFile is a file opened for reading, with the sibling files that the inspection opened.
type inspectedFile struct {
	inspect.File
	opened []*os.File
}

func openInspected(path string) (*inspectedFile, error) {
	absolute, err := filepath.Abs(path)
	if err != nil {
		return nil, err
	}
	f := &inspectedFile{}
	f.Name, f.Dir = filepath.Base(absolute), filepath.Base(filepath.Dir(absolute))
	f.Bytes, f.Size, err = f.openFile(absolute)
	f.OpenSibling = func(name string) (io.ReaderAt, int64, error) {
		return f.openFile(filepath.Join(filepath.Dir(absolute), name))
	}
	return f, err
}

func (f *inspectedFile) openFile(path string) (io.ReaderAt, int64, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, 0, err
	}
	info, err := file.Stat()
	if err == nil && !info.Mode().IsRegular() {
		err = errors.New("not a regular file; specify the files in it")
	}
	if err != nil {
		_ = file.Close()
		return nil, 0, err
	}
	f.opened = append(f.opened, file)
	return file, info.Size(), nil
}

func (f *inspectedFile) close() {
	for _, file := range f.opened {
		_ = file.Close()
	}
}
