package disaster

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"reflect"
	"slices"

	"barnabas/core/storage"
	"barnabas/core/storage/inspect"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/view"
)

// An operator decides what to keep from the output of dump-log and doctor. This file decodes the files
// of a stopped node as they do, and compares the result with the simulator's own parser.

// maxDumpedBytes bounds the size of a decoded file, and so the CPU time.
const maxDumpedBytes = 1 << 20

// dump is what dump-log shows of one file.
type dump struct {
	inspect.Result
	node  *node
	file  string
	items []storage.Item
}

// checkDumpsBeforeDamage checks all files, and returns the function that checks those that have changed
// since. A crash may tear any file, but dump-log must tell a torn commit from a corrupt one.
func (n *node) checkDumpsBeforeDamage() (checkChanged func()) {
	isClean := n.Disk.PeekFile(cleanShutdownFile, false) != nil
	before := make(map[string][]byte)
	for _, file := range n.Disk.Files() {
		before[file], _ = n.Disk.Bytes(file)
	}
	all := func(string) bool { return true }
	n.checkDumps(all, func(file string) bool {
		return !n.disaster.isUndamaged || !isClean && view.KindOfFile(file) != "journal"
	})
	hasChanged := func(file string) bool {
		contents, _ := n.Disk.Bytes(file)
		return !bytes.Equal(contents, before[file])
	}
	return func() { n.checkDumps(hasChanged, all) }
}

// checkDumps decodes the matching files. Only if mayBeCorrupt says so may one be reported as corrupt.
func (n *node) checkDumps(matches, mayBeCorrupt func(file string) bool) {
	for _, file := range n.Disk.Files() {
		if !matches(file) || n.Disk.PeekFile(file, false).Size() > maxDumpedBytes {
			continue
		}
		f := n.dump(file)
		if i := slices.IndexFunc(f.items, hasProblem); i >= 0 && !mayBeCorrupt(file) {
			f.reportf("calls an undamaged %s corrupt: %s", f.items[i].Kind, f.items[i].Problem)
		}
		switch view.KindOfFile(file) {
		case "segment":
			f.checkBatches()
		case "journal":
			f.checkAppends()
		}
	}
}

func hasProblem(item storage.Item) bool { return item.Problem != "" }

func (n *node) dump(file string) *dump {
	dir, f := path.Dir(file), &dump{node: n, file: file}
	open := func(name string) (io.ReaderAt, int64, error) {
		if r := n.Disk.PeekFile(dir+"/"+name, false); r != nil {
			return r, r.Size(), nil
		}
		return nil, 0, fs.ErrNotExist
	}
	contents := n.Disk.PeekFile(file, false)
	input := inspect.File{Name: path.Base(file), Dir: path.Base(dir), Bytes: contents, Size: contents.Size(), OpenSibling: open}
	var err error
	f.Result, err = inspect.Decode(input, inspect.Options{Entries: true, Records: true}, func(item storage.Item) error {
		f.items = append(f.items, item)
		return nil
	})
	if err != nil && !errors.Is(err, inspect.ErrUnknownFile) {
		f.reportf("fails: %v", err)
	}
	return f
}

func (f *dump) reportf(format string, arguments ...any) {
	f.node.disaster.reportf("FileMisreported", "dump-log of %s on node %d %s", f.file, f.node.id, fmt.Sprintf(format, arguments...))
}

func (f *dump) intactBatches() []ledger.StoredBatch {
	contents, _ := f.node.Disk.Bytes(f.file)
	return slices.Collect(ledger.IntactBatches(contents))
}

func field(item storage.Item, name string) any {
	if i := slices.IndexFunc(item.Fields, func(f storage.Field) bool { return f.Name == name }); i >= 0 {
		return item.Fields[i].Value
	}
	return nil
}

func number(item storage.Item, name string) int64 {
	return reflect.ValueOf(field(item, name)).Convert(reflect.TypeFor[int64]()).Int()
}

// batchOf returns the batch that an item describes, without its position.
func batchOf(item storage.Item) ledger.StoredBatch {
	return ledger.StoredBatch{
		Base: number(item, "base"), End: number(item, "last") + 1, Epoch: int32(number(item, "epoch")), Size: int(number(item, "bytes")),
	}
}

// checkBatches requires that a segment's listing has only intact batches. If those are in order, it must
// have all of them. Anything that precedes one of them is corruption.
func (f *dump) checkBatches() {
	if f.Kind != "log segment" { // a misdirected write has given it the header of a journal file
		return
	}
	var listed []ledger.StoredBatch
	for _, item := range f.items {
		if item.Kind == "batch" {
			b := batchOf(item)
			b.Position = int(number(item, "position"))
			listed = append(listed, b)
		}
	}
	intact := f.intactBatches()
	base, _ := view.SegmentBase(f.file)
	previous, isOrdered, hasHole := ledger.StoredBatch{End: int64(base), Epoch: -1}, true, false
	for _, b := range intact {
		isOrdered = isOrdered && b.Base >= previous.End && b.Epoch >= previous.Epoch && b.Base-int64(base) < 1<<31
		hasHole, previous = hasHole || b.Position > previous.Position+previous.Size, b
	}
	isInvented := func(b ledger.StoredBatch) bool { return !slices.Contains(intact, b) }
	switch {
	case isOrdered && !slices.Equal(listed, intact), !isOrdered && slices.ContainsFunc(listed, isInvented):
		f.reportf("lists the batches %v, want %v", listed, intact)
	case hasHole && f.Corrupt == 0:
		f.reportf("reports nothing about the bytes between its batches")
	}
}

// checkAppends requires that a journal segment has an intact copy of each batch that its listing shows.
func (f *dump) checkAppends() {
	intact := make(map[ledger.StoredBatch]bool)
	for _, b := range f.intactBatches() {
		b.Position = 0
		intact[b] = true
	}
	for _, item := range f.items {
		if item.Kind == "entry" && field(item, "kind") == "append" && !intact[batchOf(item)] {
			f.reportf("lists the batch %v, which has no intact copy there", batchOf(item))
		}
	}
}
