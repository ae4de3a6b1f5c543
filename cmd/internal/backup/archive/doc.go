// Package archive stores the restore points of one cluster in a directory or in S3.
//
// # Format
//
// All objects are below barnabas-backup/. None is ever changed, and no name is used twice.
//
//	v2/data/RUN/N            a pack: chunks of record batches as brokers have sent them
//	v2/data/RUN/index-1, -2  two copies of an index, which locates chunks and has their CRC-32Cs
//	v2/data/RUN/manifest     the second copy of a restore point's manifest
//	v2/partial/TIME-RUN      the manifest of what an unfinished backup has copied
//	v2/points/TIME-RUN       the manifest of a restore point
//	v2/receipts/TIME-RUN     shows that this manifest was stored, and has not been pruned
//
// RUN identifies one execution of the command. A manifest or an index is the line "barnabas-backup
// VERSION SHA-256", followed by JSON in gzip (see storedManifest and storedIndex). A manifest has an
// entry for each partition, and lists only the newest chunks itself. For the others it names indexes,
// so its size does not grow with the number of backups. Restore points share packs and indexes, but do
// not depend on each other's manifests.
//
// A restore point exists if its manifest in points/ or its receipt does. The receipt is stored last and
// deleted first, so an interrupted command leaves either no restore point or one with both copies,
// whereas a receipt without a manifest is damage. A missing receipt is not, and its contents are unused.
//
// Release 0.8 wrote format 1, which is still read and extended (format1.go).
//
// # Concurrent commands
//
// There are no locks, so a killed command blocks nothing. Instead, some manifest protects a data
// object at all times while it is needed. A manifest protects its indexes and the packs of its chunks,
// and a partial one also all objects of its run. A [Writer] stores a manifest, confirms that the one
// from which it took its chunks still exists, and only then deletes its previous one. [Archive.Prune]
// lists the data objects first, and then reads manifests until their listing no longer changes.
package archive
