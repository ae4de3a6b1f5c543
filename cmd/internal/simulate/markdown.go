package simulate

import (
	"fmt"
	"maps"
	"os"
	"runtime/debug"
	"strings"

	"barnabas/net/textfile"
)

// rewriteFile replaces the content of the --write file with the result of change.
func rewriteFile(path string, change func(string) (string, error)) error {
	text, err := textfile.ReadBytes(path, textfile.MaxBytes)
	if err != nil {
		return fmt.Errorf("could not read the --write file: %w", err)
	}
	changed, err := change(string(text))
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return os.WriteFile(path, []byte(changed), 0o644)
}

// markdownTable is a table between two marker lines in a document. The first cell identifies a row.
type markdownTable struct{ begin, end, header string }

// update returns text with the table's rows in the given order. A name without a fresh row keeps
// its old one.
func (r markdownTable) update(text string, order []string, fresh map[string]string) (string, error) {
	before, rest, opened := strings.Cut(text, r.begin+"\n")
	old, after, closed := strings.Cut(rest, r.end)
	if !opened || !closed {
		return "", fmt.Errorf("the markers %s and %s for the table are missing", r.begin, r.end)
	}
	rows := make(map[string]string)
	for line := range strings.Lines(old) {
		if name, _, ok := strings.Cut(strings.TrimPrefix(line, "| "), " | "); ok {
			rows[name] = line
		}
	}
	maps.Copy(rows, fresh)
	var table strings.Builder
	table.WriteString(r.header)
	for _, name := range order {
		table.WriteString(rows[name])
	}
	return before + r.begin + "\n" + table.String() + r.end + after, nil
}

// buildCommit returns the commit that the binary was built from, or "unknown".
func buildCommit(read func() (*debug.BuildInfo, bool)) string {
	info, ok := read()
	if !ok {
		return "unknown"
	}
	commit, changed := "unknown", ""
	for _, s := range info.Settings {
		switch {
		case s.Key == "vcs.revision":
			commit = s.Value[:min(7, len(s.Value))]
		case s.Key == "vcs.modified" && s.Value == "true":
			changed = " and changes"
		}
	}
	return commit + changed
}
