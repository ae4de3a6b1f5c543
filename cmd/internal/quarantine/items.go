package quarantine

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/core/config"
	"barnabas/core/storage"
	"barnabas/net/textfile"
)

// item is something that was set aside, with the paths of the files that hold its records.
type item struct {
	storage.QuarantineItem
	files []string
}

func dataFlag(flags *pflag.FlagSet) *string {
	return flags.String("data", config.DefaultDataDir, "data directory `path`")
}

// readItem describes the item with this name in the data directory.
func readItem(dir, name string) (item, error) {
	parsed, ok := storage.ParseQuarantineName(name)
	if !ok || filepath.Base(name) != name {
		return item{}, fmt.Errorf("%q is not a NAME from barnabas quarantine list", name)
	}
	path := filepath.Join(dir, name)
	info, err := os.Stat(path)
	if err != nil {
		return item{}, err
	}
	q := item{QuarantineItem: parsed}
	if !info.IsDir() {
		q.Bytes, q.files = info.Size(), []string{path}
		return q, nil
	}
	metadata, _ := textfile.ReadBytes(filepath.Join(path, "partition.metadata"), textfile.MaxBytes) // the records are readable without it
	q.Identify(metadata)
	entries, err := os.ReadDir(path)
	for _, entry := range entries {
		if info, err := entry.Info(); err == nil {
			q.Bytes += info.Size()
		}
		if storage.HoldsRecords(entry.Name()) {
			q.files = append(q.files, filepath.Join(path, entry.Name()))
		}
	}
	return q, err
}

// withItems runs a command on the named items, if they all exist.
func withItems(p *cli.Program, path, dir string, names []string, run func([]item) int) int {
	if len(names) == 0 {
		return p.FailUsage(path, cli.Usagef("specify at least one NAME"))
	}
	var items []item
	for _, name := range names {
		q, err := readItem(dir, name)
		if err != nil {
			return p.Fail(path, err)
		}
		items = append(items, q)
	}
	return run(items)
}
