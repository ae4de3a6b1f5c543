package stress

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"barnabas/linearizability"
	"barnabas/sim/page"
)

// checkFiles fails before a long run if its results could not be written. It changes no file.
func (v *invocation) checkFiles() error {
	var seen []fs.FileInfo
	for _, path := range []string{v.historyFile, v.pageFile, v.junitFile} {
		if path == noFile {
			continue
		}
		info, err := os.Stat(path)
		if err == nil && !info.Mode().IsRegular() {
			return fmt.Errorf("%s is not a regular file", path)
		}
		if _, err := os.Lstat(path); errors.Is(err, fs.ErrNotExist) {
			defer os.Remove(path)
		}
		file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o666)
		if err != nil {
			return err
		}
		info, err = file.Stat()
		if err := errors.Join(err, file.Close()); err != nil {
			return err
		}
		for _, other := range seen {
			if os.SameFile(info, other) {
				return fmt.Errorf("%s is named by two of --history, --report and --junit", path)
			}
		}
		seen = append(seen, info)
	}
	return nil
}

func writeHistory(path string, h *linearizability.History) error {
	file, err := os.Create(path)
	if err != nil {
		return err
	}
	_, err = h.WriteTo(file)
	return errors.Join(err, file.Close())
}

func (v *invocation) writeJUnit(r *result) error {
	if v.junitFile == noFile {
		return nil
	}
	_, err := os.Stat(v.junitFile) // a pass replaces the file of an earlier failure
	if err != nil && r.Verdict == holds && !v.flags.Changed("junit") {
		return nil
	}
	suite := page.JUnitSuite{Name: commandPath}
	test := page.JUnitCase{Class: "stress", Name: "guarantees", Seconds: fmt.Sprintf("%.3f", r.Seconds)}
	switch r.Verdict {
	case violated:
		test.Failure = &page.JUnitMessage{Message: cmp.Or(r.Cause, r.Violations[0].Message), Text: r.Details()}
	case stalled:
		test.Failure = &page.JUnitMessage{Message: r.Stalls[0].Workload + " has stalled", Text: r.Details()}
	case inconclusive:
		test.Error = &page.JUnitMessage{Message: r.Notes[0], Text: r.Details()}
	}
	suite.Add(test)
	return suite.WriteFile(v.junitFile)
}
