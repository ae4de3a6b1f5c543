// Package doctor implements the offline inspection commands, "barnabas doctor" and "barnabas
// dump-log". Neither writes to the data directory: doctor runs recovery on an in-memory overlay of
// it. "barnabas recover-quorum" reads directories in the same way, and then changes one of them.
// "barnabas rebuild-journal" only creates the file that makes the next start rebuild the journal.
package doctor
