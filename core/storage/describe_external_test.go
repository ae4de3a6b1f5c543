package storage_test

import (
	"bytes"
	"fmt"
	"io"
	"io/fs"
	"strings"

	"barnabas/core/storage"
	"barnabas/core/storage/inspect"
)

func init() {
	storage.DumpReader = func(name string, file io.ReaderAt, size int64, siblings map[string][]byte) storage.Dump {
		open := func(name string) (io.ReaderAt, int64, error) {
			p, ok := siblings[name]
			if !ok {
				return nil, 0, fs.ErrNotExist
			}
			return bytes.NewReader(p), int64(len(p)), nil
		}
		var text strings.Builder
		input := inspect.File{Name: name, Bytes: file, Size: size, OpenSibling: open}
		result, err := inspect.Decode(input, inspect.Options{Entries: true}, func(i storage.Item) error {
			text.WriteString(i.Kind)
			for _, f := range i.Fields {
				fmt.Fprintf(&text, " %s=%v", f.Name, f.Value)
			}
			text.WriteString(i.Problem + "\n")
			return nil
		})
		return storage.Dump{Text: text.String(), Corrupt: result.Corrupt, Err: err}
	}
}
