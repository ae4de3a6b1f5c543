package storage

import (
	"errors"
	"fmt"

	"barnabas/core/env"
	"barnabas/core/internal/damage"
)

// adviseAfterDamage adds the ways out to an error of Open that is due to a damaged directory.
func adviseAfterDamage(err error) error {
	if !errors.Is(err, damage.ErrRestore) {
		if !errors.Is(err, env.ErrIO) && !errors.Is(err, errInconsistentJournal) {
			return err
		}
		err = fmt.Errorf("%w. If the error persists, %w", err, damage.ErrRestore)
	}
	err = fmt.Errorf("%w. If you replace the directory, keep the old one: it may have the only copy of some records, "+
		"and barnabas dump-log --output records exports those in its partition logs", err)
	switch damage.KindOf(err) {
	case damage.Unspecified:
		return fmt.Errorf("%w. A single broker can instead start from what is intact: leave the journal in place, and run "+
			"barnabas rebuild-journal, which first shows what is lost", err)
	case damage.ExportedJournal, damage.Identity: // the error names a remedy that loses nothing, whereas a rebuild may
	case damage.KafkaFiles, damage.Rebuild, damage.Metadata: // a rebuild cannot help
	}
	return err
}
