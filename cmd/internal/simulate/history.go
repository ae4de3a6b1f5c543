package simulate

import (
	"errors"
	"fmt"
	"io"
	"os"

	"barnabas/linearizability"
	"barnabas/sim"
	"barnabas/sim/page"
)

// writeHistory writes a client history in the input format of "barnabas check".
func writeHistory(path string, h *linearizability.History) error {
	err := writeFile(path, func(w io.Writer) error {
		_, err := h.WriteTo(w)
		return err
	})
	if err != nil {
		return fmt.Errorf("could not write the history: %w", err)
	}
	return nil
}

// writeFindings writes base.html, and base.history if the client history has anomalies.
func writeFindings(base string, r *sim.Result, failurePage *page.Page) (err error) {
	if failurePage != nil {
		err = writePage(base+".html", failurePage)
	}
	if len(r.Findings) > 0 {
		err = errors.Join(err, writeHistory(base+".history", r.History))
	}
	return err
}

func writeFile(path string, write func(io.Writer) error) error {
	file, err := os.Create(path)
	if err != nil {
		return err
	}
	return errors.Join(write(file), file.Close())
}
