package envtest

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"testing"

	"barnabas/core/env"
	"barnabas/core/task"
)

// A script has one operation per line, followed by "->" and its result unless that is "ok":
//
//	open HANDLE PATH MODE                    close HANDLE
//	size HANDLE -> BYTES                     truncate HANDLE BYTES
//	read HANDLE OFFSET BYTES -> RUNS         write HANDLE OFFSET RUNS
//	writecached HANDLE OFFSET RUNS           writesync HANDLE OFFSET RUNS
//	sync HANDLE                              syncdir PATH                  mkdir PATH
//	list PATH -> NAMES                       rename|link PATH PATH         remove PATH
//	lock PATH                                lock2 PATH                    (from another process)
//	syncall                                  wait                          (for all started operations)
//
// MODE is existing, create, new or unshared. The prefix "start" leaves an operation in progress
// until "wait".

// scriptRunner holds the state of a running script.
type scriptRunner struct {
	harness *DiskHarness
	other   env.Disk
	files   map[string]env.File
	started []pendingLine
}

type pendingLine struct {
	text, want string
	outcome    func(*task.Task) string
}

func newScriptRunner(w *DiskHarness) *scriptRunner {
	return &scriptRunner{harness: w, files: map[string]env.File{}}
}

// runDiskScript runs a script file and reports each line with an unexpected result.
func runDiskScript(t *testing.T, w *DiskHarness, file string) {
	lines := diskLines(t, file)
	w.Run(func(s *task.Task) {
		teller := newScriptRunner(w)
		for number, line := range lines {
			for _, wrong := range teller.runLine(s, line) {
				t.Errorf("%s:%d: %s", file, number+1, wrong)
			}
		}
	})
}

// runLine runs one line and returns its mismatches.
func (d *scriptRunner) runLine(s *task.Task, line string) (wrong []string) {
	line, _, _ = strings.Cut(line, "#")
	text, want, given := strings.Cut(line, "->")
	text, want = strings.TrimSpace(text), strings.TrimSpace(want)
	if text == "" {
		return nil
	}
	if !given {
		want = "ok"
	}
	if text == "wait" {
		return d.wait(s)
	}
	words := strings.Fields(text)
	if words[0] == "start" {
		d.started = append(d.started, pendingLine{text, want, d.startOperation(words[1:])})
		return nil
	}
	return pendingLine{text, want, d.startOperation(words)}.check(s)
}

func (l pendingLine) check(s *task.Task) []string {
	if got := l.outcome(s); got != l.want {
		return []string{fmt.Sprintf("%s -> %s, want %s", l.text, got, l.want)}
	}
	return nil
}

func (d *scriptRunner) wait(s *task.Task) (wrong []string) {
	for _, line := range d.started {
		wrong = append(wrong, line.check(s)...)
	}
	d.started = nil
	return wrong
}

// startOperation starts an operation and returns a function that waits for its result.
func (d *scriptRunner) startOperation(words []string) func(*task.Task) string {
	disk, verb := d.harness.Disk, words[0]
	arg := func(i int) string { return words[i] }
	number := func(i int) int64 {
		n, _ := strconv.ParseInt(words[i], 10, 64)
		return n
	}
	place := func(i int) string { return d.harness.path(words[i]) }
	switch verb {
	case "open":
		return d.open(arg(1), place(2), arg(3))
	case "list":
		return awaitValue(disk.List(place(1)), func(names []string) string { return strings.Join(names, " ") })
	case "mkdir":
		return awaitOK(disk.MkdirAll(place(1)))
	case "rename":
		return awaitOK(disk.Rename(place(1), place(2)))
	case "link":
		return awaitOK(disk.Link(place(1), place(2)))
	case "remove":
		return awaitOK(disk.Remove(place(1)))
	case "syncdir":
		return awaitOK(disk.SyncDir(place(1)))
	case "syncall":
		return awaitOK(disk.SyncAll())
	case "lock":
		return awaitOK(disk.Lock(place(1)))
	case "lock2":
		if d.other == nil {
			d.other = d.harness.Other()
		}
		return awaitOK(d.other.Lock(place(1)))
	}
	file := d.files[arg(1)]
	switch verb {
	case "close":
		file.Close()
		delete(d.files, arg(1))
		return func(*task.Task) string { return "ok" }
	case "size":
		return awaitValue(file.Size(), func(n int64) string { return strconv.FormatInt(n, 10) })
	case "truncate":
		return awaitOK(file.Truncate(number(2)))
	case "sync":
		return awaitOK(file.Sync())
	case "write":
		return awaitOK(file.WriteAt(parseRuns(arg(3)), number(2)))
	case "writecached":
		return awaitOK(file.WriteCached(parseRuns(arg(3)), number(2)))
	case "writesync":
		return d.writeSync(file, parseRuns(arg(3)), number(2))
	case "read":
		p := make([]byte, number(3))
		return awaitValue(file.ReadAt(p, number(2)), func(n int) string { return renderRuns(p[:n]) })
	}
	panic("no such verb: " + verb)
}

func (d *scriptRunner) open(handle, path, mode string) func(*task.Task) string {
	modes := map[string]env.OpenMode{
		"existing": env.OpenExisting, "create": env.OpenCreate, "new": env.OpenNew, "unshared": env.OpenUnshared,
	}
	opened := d.harness.Disk.Open(path, modes[mode])
	return func(s *task.Task) string {
		file, err := opened.Wait(s)
		if err != nil {
			return errorName(err)
		}
		d.files[handle] = file
		return "ok"
	}
}

func (d *scriptRunner) writeSync(file env.File, content []byte, offset int64) func(*task.Task) string {
	p := d.harness.Disk.Buffer(len(content))
	copy(p, content)
	outcome := awaitOK(file.WriteSync(p[:len(content)], offset))
	return func(s *task.Task) string {
		word := outcome(s)
		d.harness.Disk.FreeBuffer(p)
		return word
	}
}

// awaitOK returns a function that waits for an operation without a value and describes its outcome.
func awaitOK(p *task.Pending[task.Done]) func(*task.Task) string {
	return awaitValue(p, func(task.Done) string { return "ok" })
}

// awaitValue returns a function that waits for an operation and formats its result.
func awaitValue[T any](p *task.Pending[T], tell func(T) string) func(*task.Task) string {
	return func(s *task.Task) string {
		value, err := p.Wait(s)
		if err != nil {
			return errorName(err)
		}
		return tell(value)
	}
}

// errorName returns the name that scripts use for an error.
func errorName(err error) string {
	classes := []struct {
		is   error
		word string
	}{
		{env.ErrNotExist, "not-exist"},
		{env.ErrExist, "exist"},
		{env.ErrLocked, "locked"},
		{env.ErrNoSpace, "no-space"},
		{env.ErrReadOnly, "read-only"},
		{env.ErrTooManyFiles, "too-many-files"},
		{env.ErrPermission, "permission"},
		{env.ErrIO, "io"},
	}
	for _, c := range classes {
		if errors.Is(err, c.is) {
			return c.word
		}
	}
	return "failed: " + err.Error()
}
