// Package archive stores the restore points of one cluster in a directory or in S3.
//
// # Format
//
// All objects are below barnabas-backup/. None is ever changed, and no name is used twice.
//
//	data/TOPIC-ID/PARTITION/BASE-RUN-N   a chunk: record batches as a broker has sent them
//	partial/TIME-RUN                     the manifest of what an unfinished backup has copied
//	points/TIME-RUN                      the manifest of a restore point
//
// RUN identifies one execution of the command. A manifest is the line "barnabas-backup VERSION
// SHA-256", followed by the JSON of [Manifest], which has the size and the CRC-32C of each chunk.
// Restore points share chunks, but do not depend on each other's manifests.
//
// # Concurrent commands
//
// There are no locks, so a killed command blocks nothing. Instead, some manifest protects a chunk
// at all times while it is needed. A manifest protects the chunks that it names, and a partial one
// also all chunks of its run. A [Writer] stores a manifest, confirms that the one from which it took
// its chunks still exists, and only then deletes its previous one. [Archive.Prune] lists the chunks
// first, and then reads manifests until their listing no longer changes.
package archive
