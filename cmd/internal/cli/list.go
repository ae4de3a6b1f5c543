package cli

import (
	"encoding/csv"
	"errors"
	"slices"
	"strings"
)

// ParseList splits text at commas and line ends, and trims the entries. As in CSV, an entry in
// double quotes may contain commas; a list with quotes keeps trailing blanks. An empty entry or
// list is an error, because it usually comes from an unset variable, and no entry often means all.
func ParseList(text string) ([]string, error) {
	reader := csv.NewReader(strings.NewReader(text))
	reader.FieldsPerRecord, reader.TrimLeadingSpace = -1, true
	lines, err := reader.ReadAll()
	if err != nil {
		return nil, errors.New("want a comma-separated list, with double quotes only around whole entries")
	}
	entries := slices.Concat(lines...)
	if !strings.Contains(text, `"`) {
		for i := range entries {
			entries[i] = strings.TrimSpace(entries[i])
		}
	}
	if len(entries) == 0 || slices.Contains(entries, "") {
		return nil, errors.New("want a comma-separated list without empty entries")
	}
	return entries, nil
}
