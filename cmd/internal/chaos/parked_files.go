package chaos

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
)

// The limits of the search for a parked record.
const (
	maxSearchedEntries = 50_000   // under one directory
	maxSearchedBytes   = 64 << 20 // at the end of one file
	maxSearchDepth     = 8
	maxTempDirDepth    = 2 // other programs write there too

	fileTimeResolution = 2 * time.Second
)

// findInFiles returns one of the inputs, and a file that has got it since the failed send, or "".
func (r *seedRun) findInFiles(ids []string) (id, path string) {
	values := make(map[string][]byte)
	for index := range int(r.feeder.sent.Load()) {
		record := r.source.record(index)
		id, _ := r.inputID.id(record)
		values[shorten(id)] = record.Value
	}
	since := r.sendFailedAt.Add(-fileTimeResolution)
	files := listChangedFiles(r.dir, maxSearchDepth, since)
	for _, word := range append([]string{"."}, r.program[1:]...) { // an argument may be PATH or --flag=PATH
		files = append(files, listChangedFiles(word[strings.IndexByte(word, '=')+1:], maxSearchDepth, since)...)
	}
	for _, path := range append(files, listChangedFiles(os.TempDir(), maxTempDirDepth, since)...) {
		content := readEnd(path)
		for _, id := range ids {
			if keepsRecord(path, content, id, values[id]) {
				return id, path
			}
		}
	}
	return "", ""
}

// listChangedFiles omits this command's own output, and the files of other runs.
func listChangedFiles(root string, maxDepth int, since time.Time) (paths []string) {
	stdout, _ := os.Stdout.Stat()
	stderr, _ := os.Stderr.Stat()
	visited := 0
	_ = filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		visited++
		if visited > maxSearchedEntries {
			return fs.SkipAll
		}
		if err != nil || entry.IsDir() && path == root {
			return nil
		}
		name := entry.Name()
		isForeign := strings.HasPrefix(name, runDirPrefix) || slices.Contains([]string{".git", ".venv", "node_modules"}, name)
		relative, _ := filepath.Rel(root, path)
		if entry.IsDir() && (isForeign || strings.Count(relative, string(filepath.Separator))+1 >= maxDepth) {
			return fs.SkipDir
		}
		info, err := entry.Info()
		hasChanged := err == nil && info.Mode().IsRegular() && info.ModTime().After(since)
		if hasChanged && !os.SameFile(info, stdout) && !os.SameFile(info, stderr) {
			paths = append(paths, path)
		}
		return nil
	})
	return paths
}

// readEnd returns as much of a file as it can.
func readEnd(path string) []byte {
	file, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer file.Close()
	_, _ = file.Seek(-maxSearchedBytes, io.SeekEnd) // fails for a shorter file
	content, _ := io.ReadAll(io.LimitReader(file, maxSearchedBytes))
	return content
}

var (
	logName = regexp.MustCompile(`(?i)(^|[^a-z])(logs?|stdout|stderr)($|[^a-z])|\.(out|err)$`)
	// ownOutput matches the reports of this command, which name lost inputs.
	ownOutput = regexp.MustCompile(`has no output in |failed sends are not tested| without faults in \d+s`)
)

// keepsRecord reports whether a file has an input, and does not merely log it. A binary file with
// the name of a log may be a write-ahead log.
func keepsRecord(path string, content []byte, id string, value []byte) bool {
	name := filepath.Base(path)
	if logName.MatchString(name) && !bytes.Contains(content, []byte{0}) {
		for line := range bytes.Lines(content) {
			if len(value) > 0 && bytes.Equal(bytes.TrimSpace(line), value) {
				return true
			}
		}
		return false
	}
	forms := []string{id, string(value), base64.StdEncoding.EncodeToString(value), hex.EncodeToString(value)}
	hasRecord := mentions([]byte(name), id) || slices.ContainsFunc(forms, func(form string) bool { return mentions(content, form) })
	return hasRecord && !ownOutput.Match(content)
}

// mentions reports whether the text has the word, and not only a longer number that begins with it.
func mentions(text []byte, word string) bool {
	for found := word != ""; found; {
		_, text, found = bytes.Cut(text, []byte(word))
		if found && (len(text) == 0 || text[0] < '0' || text[0] > '9') {
			return true
		}
	}
	return false
}
