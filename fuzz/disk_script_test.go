package fuzz

import (
	"errors"
	"fmt"
	"hash/crc32"
	"strings"

	"barnabas/core/env"
	"barnabas/core/task"
)

// A disk script is a sequence of batches of disk operations. All operations of a batch are started
// before any is awaited. Concurrent operations obey the contract of env.Disk that transfers use
// disjoint ranges, and exclude those that take several system calls. Every outcome therefore
// corresponds to some sequential order.

// diskOp is one operation of a script.
type diskOp struct {
	id      int // unique in the script; also determines the bytes written
	kind    string
	handle  int
	path    string
	to      string
	mode    env.OpenMode
	offset  int64
	length  int
	aligned bool // uses memory from Disk.Buffer
}

func (o diskOp) String() string {
	switch o.kind {
	case "open":
		return fmt.Sprintf("open %d %s mode %d", o.handle, o.path, o.mode)
	case "rename":
		return "rename " + o.path + " " + o.to
	case "list", "mkdir", "remove", "syncdir":
		return o.kind + " " + o.path
	case "close", "size", "sync":
		return fmt.Sprint(o.kind, " ", o.handle)
	case "truncate":
		return fmt.Sprint("truncate ", o.handle, " ", o.offset)
	}
	return fmt.Sprintf("%s %d at %d, %d bytes, aligned %v", o.kind, o.handle, o.offset, o.length, o.aligned)
}

func (o diskOp) isTransfer() bool {
	return o.kind == "read" || o.kind == "write" || o.kind == "writesync"
}

func (o diskOp) isOnFile() bool {
	return o.isTransfer() || o.kind == "truncate" || o.kind == "size" || o.kind == "sync"
}

const (
	scriptHandles = 4
	// Each operation of a batch has a private region of this size in every file.
	regionBlocks = 4
	regionBytes  = regionBlocks * env.BlockBytes
	batchMax     = 4
)

var (
	scriptFiles = []string{"a", "b", "d/a", "d/b", "e/a"}
	scriptDirs  = []string{"d", "e"}
)

// generateScript generates the script of a seed.
func generateScript(seed uint64) (script [][]diskOp) {
	random := env.NewRandom(seed, 9)
	number := 0
	for _, dir := range scriptDirs {
		script = append(script, []diskOp{{kind: "mkdir", path: dir}})
	}
	var opens []diskOp
	for handle := range scriptHandles {
		opens = append(opens, diskOp{kind: "open", handle: handle, path: scriptFiles[handle], mode: env.OpenCreate})
	}
	script = append(script, opens)
	for batch := range 4 + random.Below(10, 1) {
		choose := func(what, n uint64) uint64 { return random.Below(n, 2, batch, what) }
		var ops []diskOp
		var rules batchRules
		for i := range 1 + choose(0, batchMax) {
			number++
			op := generateOp(func(what, n uint64) uint64 { return random.Below(n, 3, batch, i, what) }, number, int64(i))
			if rules.admit(op) {
				ops = append(ops, op)
			}
		}
		script = append(script, ops)
	}
	return script
}

// generateOp generates one operation. share is the index of the region that it may touch.
func generateOp(choose func(what, n uint64) uint64, number int, share int64) diskOp {
	o := diskOp{
		id: number, handle: int(choose(1, scriptHandles)),
		path: scriptFiles[choose(2, uint64(len(scriptFiles)))], to: scriptFiles[choose(3, uint64(len(scriptFiles)))],
		mode: env.OpenMode(choose(4, 3)),
	}
	// By default the range is not block-aligned.
	within := int64(choose(5, regionBytes))
	o.offset, o.length = share*regionBytes+within, int(1+choose(6, uint64(regionBytes-within)))
	if choose(7, 2) == 0 { // whole blocks
		first := int64(choose(5, regionBlocks))
		o.offset, o.length, o.aligned = share*regionBytes+first*env.BlockBytes, int(1+choose(6, uint64(regionBlocks-first)))*env.BlockBytes, true
	}
	switch at := choose(0, 40); {
	case at < 10:
		o.kind = "write"
	case at < 14:
		o.kind = "writesync"
		o.offset, o.length, o.aligned = share*regionBytes, regionBytes-int(choose(6, regionBlocks))*env.BlockBytes, true
	case at < 19:
		o.kind = "read"
	case at < 22:
		o.kind, o.offset = "truncate", int64(choose(5, batchMax*regionBytes))
	case at < 24:
		o.kind = "size"
	case at < 26:
		o.kind = "sync"
	case at < 32:
		o.kind = "open"
	case at < 33:
		o.kind = "close"
	case at < 35:
		o.kind = "rename"
	case at < 36:
		o.kind = "remove"
	case at < 37:
		o.kind, o.path = "list", []string{"d", "e", "."}[choose(2, 3)]
	case at < 38:
		o.kind, o.path = "syncdir", scriptDirs[choose(2, 2)]
	case at < 39:
		o.kind, o.path = "mkdir", scriptDirs[choose(2, 2)]
	default:
		o.kind, o.path, o.to = []string{"remove", "rename"}[choose(8, 2)], scriptDirs[choose(2, 2)], scriptDirs[choose(3, 2)]
	}
	return o
}

// batchRules decides which operations may be in flight together.
type batchRules struct {
	transfers, lengths, names, dirs bool
	touched                         [scriptHandles]bool
	opened                          [scriptHandles]bool
}

func (r *batchRules) admit(o diskOp) bool {
	switch {
	case o.isTransfer():
		if r.lengths || r.opened[o.handle] {
			return false
		}
		r.transfers, r.touched[o.handle] = true, true
	case o.kind == "truncate" || o.kind == "size":
		// A file grows during a write, so its size is undefined until the write completes.
		if r.transfers || r.lengths || r.opened[o.handle] {
			return false
		}
		r.lengths, r.touched[o.handle] = true, true
	case o.kind == "sync":
		if r.opened[o.handle] {
			return false
		}
		r.touched[o.handle] = true
	case o.kind == "open" || o.kind == "close":
		if r.touched[o.handle] || r.opened[o.handle] || r.dirs {
			return false
		}
		r.opened[o.handle], r.names = true, true
	default:
		// Creating a path and listing a directory take several system calls, as do the checks
		// before a rename.
		alone := o.kind == "mkdir" || o.kind == "list" || o.path == "d" || o.path == "e"
		if r.dirs || alone && r.names {
			return false
		}
		r.names = true
		r.dirs = alone
	}
	return true
}

// diskRunner runs a script on one disk.
type diskRunner struct {
	disk  env.Disk
	dir   string // with a trailing slash, or ""
	files [scriptHandles]env.File
}

// begin starts an operation and returns a function that waits for its outcome.
func (r *diskRunner) begin(o diskOp) func(*task.Task) string {
	path := func(p string) string { return r.dir + p }
	switch o.kind {
	case "open":
		r.close(o.handle)
		opened := r.disk.Open(path(o.path), o.mode)
		return func(s *task.Task) string {
			f, err := opened.Wait(s)
			if err == nil {
				r.files[o.handle] = f
			}
			return errorName(err)
		}
	case "close":
		r.close(o.handle)
		return func(*task.Task) string { return "ok" }
	case "list":
		return valueOutcome(r.disk.List(path(o.path)), func(names []string) string { return strings.Join(names, " ") })
	case "mkdir":
		return doneOutcome(r.disk.MkdirAll(path(o.path)))
	case "remove":
		return doneOutcome(r.disk.Remove(path(o.path)))
	case "rename":
		return doneOutcome(r.disk.Rename(path(o.path), path(o.to)))
	case "syncdir":
		return doneOutcome(r.disk.SyncDir(path(o.path)))
	}
	f := r.files[o.handle]
	if f == nil {
		return func(*task.Task) string { return "no file" }
	}
	switch o.kind {
	case "size":
		return valueOutcome(f.Size(), func(n int64) string { return fmt.Sprint(n) })
	case "truncate":
		return doneOutcome(f.Truncate(o.offset))
	case "sync":
		return doneOutcome(f.Sync())
	}
	return r.transfer(f, o)
}

func (r *diskRunner) transfer(f env.File, o diskOp) func(*task.Task) string {
	p := make([]byte, o.length)
	if o.aligned {
		p = r.disk.Buffer(o.length)
	}
	var outcome func(*task.Task) string
	switch o.kind {
	case "read":
		outcome = valueOutcome(f.ReadAt(p, o.offset), func(n int) string { return summary(p[:n]) })
	case "write":
		o.fill(p)
		outcome = doneOutcome(f.WriteAt(p, o.offset))
	case "writesync":
		o.fill(p)
		outcome = doneOutcome(f.WriteSync(p, o.offset))
	}
	return func(s *task.Task) string {
		word := outcome(s)
		if o.aligned {
			r.disk.FreeBuffer(p)
		}
		return word
	}
}

// fill generates the operation's data, which differs between operations.
func (o diskOp) fill(p []byte) {
	for i := range p {
		at := o.offset + int64(i)
		p[i] = byte(o.id) ^ byte(at) ^ byte(at>>9)*31 | 1
	}
}

func (r *diskRunner) close(handle int) {
	if f := r.files[handle]; f != nil {
		f.Close()
		r.files[handle] = nil
	}
}

// batch starts operations and returns their outcomes, in the same order.
func (r *diskRunner) batch(s *task.Task, ops []diskOp) []string {
	var waits []func(*task.Task) string
	for _, o := range ops {
		waits = append(waits, r.begin(o))
	}
	outcomes := make([]string, len(ops))
	for i, wait := range waits {
		outcomes[i] = wait(s)
	}
	return outcomes
}

func doneOutcome(p *task.Pending[task.Done]) func(*task.Task) string {
	return valueOutcome(p, func(task.Done) string { return "ok" })
}

func valueOutcome[T any](p *task.Pending[T], format func(T) string) func(*task.Task) string {
	return func(s *task.Task) string {
		value, err := p.Wait(s)
		if err != nil {
			return errorName(err)
		}
		return format(value)
	}
}

func errorName(err error) string {
	for _, known := range []error{env.ErrNotExist, env.ErrExist, env.ErrNoSpace, env.ErrIO} {
		if errors.Is(err, known) {
			return known.Error()
		}
	}
	if err != nil {
		return "failed: " + err.Error()
	}
	return "ok"
}

// summary returns the length and checksum of p.
func summary(p []byte) string {
	return fmt.Sprintf("%d bytes, %08x", len(p), crc32.Checksum(p, crc32.MakeTable(crc32.Castagnoli)))
}

// diskState is a disk's contents, one line per file or directory.
type diskState []string

func (d *diskState) add(path string, content []byte) { *d = append(*d, path+": "+summary(content)) }

func (d *diskState) addDir(path string) { *d = append(*d, path+": folder") }

func (d diskState) String() string { return strings.Join(d, "\n") }

// readState reads a directory tree.
func readState(s *task.Task, disk env.Disk, root string) (state diskState, err error) {
	err = readDir(s, disk, root, "", &state)
	return state, err
}

func readDir(s *task.Task, disk env.Disk, root, dir string, state *diskState) error {
	names, err := disk.List(root + dir + ".").Wait(s)
	if err != nil {
		return err
	}
	for _, name := range names {
		path := dir + name
		f, err := disk.Open(root+path, env.OpenExisting).Wait(s)
		if errors.Is(err, env.ErrExist) {
			state.addDir(path)
			if err := readDir(s, disk, root, path+"/", state); err != nil {
				return err
			}
			continue
		}
		if err != nil {
			return err
		}
		size, err := f.Size().Wait(s)
		if err != nil {
			return err
		}
		content := make([]byte, size)
		n, err := f.ReadAt(content, 0).Wait(s)
		f.Close()
		if err != nil {
			return err
		}
		state.add(path, content[:n])
	}
	return nil
}

// formatScript prints a script with the outcomes that are known.
func formatScript(script [][]diskOp, outcomes [][]string) string {
	var b strings.Builder
	for i, ops := range script {
		for j, o := range ops {
			outcome := "in progress"
			if i < len(outcomes) {
				outcome = outcomes[i][j]
			}
			fmt.Fprintf(&b, "  %d. %v -> %s\n", i+1, o, outcome)
		}
	}
	return b.String()
}
