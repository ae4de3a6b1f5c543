package check

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"barnabas/core/protocol"
	"barnabas/core/storage"
	"barnabas/sim/internal/checks/view"
)

// Every name in a data directory needs a reason to exist.
var (
	// permanentFile matches the files of which a directory has a fixed number.
	permanentFile = regexp.MustCompile(`^(meta\.properties|\.lock|\.kafka_cleanshutdown|last-boot|last-location|last-run|scrub-position|durable-commit|` +
		`compaction-reserve|repair-blocks|journal-\w\.checkpoint|[a-z-]+-checkpoint|partition\.metadata|quorum-state)$`)
	// fileOfSegment matches the base offset, the kind and the generation.
	fileOfSegment = regexp.MustCompile(`^(\d{20})\.(log|index|timeindex|checksums)(\.\d+)?$`)
	// exportedFile matches what a clean shutdown writes for Apache Kafka, and the next one replaces.
	exportedFile = regexp.MustCompile(`^\d{20}\.(snapshot|txnindex)$`)
	snapshotFile = regexp.MustCompile(`^\d{20}-\d{10}\.checkpoint`)
)

// findFile describes a file or directory that the node no longer needs, or returns "".
func (g *Garbage) findFile(b *view.Broker) (found string) {
	logs := make(map[string]*storage.Log)
	for _, log := range b.Process.Directory().Logs().All {
		logs[log.Name] = log
	}
	var journalFiles int64
	for _, name := range b.Disk.Names(view.DataDir) {
		item, isSetAside := storage.ParseQuarantineName(name)
		switch {
		case g.isDelayed(name):
		case logs[name] != nil:
			found = g.findFileOfLog(b, logs[name])
		case isSetAside:
			if g.isObsolete(b, item) {
				found = "deleted records that were set aside in " + name
			}
		case view.KindOfFile(name) == "journal":
			journalFiles++
		case strings.HasPrefix(name, "quarantine-commit-"): // has records of any log, so only the operator removes it
		case !permanentFile.MatchString(name):
			found = "the unused file or directory " + name
		}
		if found != "" {
			return found
		}
	}
	const extraSegments = 2 // the spare one, and one for control entries (rule J14)
	limit := b.Config.Long("journal.max.bytes")/int64(b.Config.Int("journal.segment.bytes")) + extraSegments
	if journalFiles > limit {
		found = fmt.Sprintf("%d journal segments, but journal.max.bytes allows %d", journalFiles, limit)
	}
	return cmp.Or(found, g.findSnapshot(b))
}

// isObsolete reports whether the node knows that the records of the item were deleted (rule S26).
// Leaks checks stray directories.
func (g *Garbage) isObsolete(b *view.Broker, item storage.QuarantineItem) bool {
	key := view.LogKey{Topic: item.TopicID, Partition: item.Partition}
	if item.Kind == storage.QuarantineStray || key == view.MetadataKey {
		return false
	}
	log := b.Log(key)
	return log != nil && item.End <= log.Start() || slices.Contains(*g.leaks.removedTopics.of(b), protocol.UUID(item.TopicID))
}

// isDelayed reports whether a file or directory may still await the delay of its deletion.
func (g *Garbage) isDelayed(name string) bool {
	return g.sparesDelayed && (strings.HasSuffix(name, ".deleted") || strings.HasSuffix(name, "-delete"))
}

// findFileOfLog describes a file in the log's directory that belongs to none of its segments.
func (g *Garbage) findFileOfLog(b *view.Broker, log *storage.Log) string {
	first, _, _, _ := log.FirstSegment()
	names, counts := slices.DeleteFunc(b.Disk.Names(view.DataDir+"/"+log.Name), g.isDelayed), make(map[string]int)
	for _, name := range names {
		if match := fileOfSegment.FindStringSubmatch(name); match != nil {
			base, _ := strconv.ParseInt(match[1], 10, 64)
			if content, _ := b.PeekDisk().Read(log.Name + "/" + name); len(content) == 0 {
				continue // a clean shutdown gives Apache Kafka an empty segment if a log has none
			}
			if log.Segments() == 0 && base == int64(log.End()) {
				continue // the next append replaces it
			}
			counts[match[2]]++
			if base < int64(first) || counts[match[2]] > log.Segments() {
				return fmt.Sprintf("files of former segments of %s, which has %d from offset %d: %s", log.Name, log.Segments(), first, names)
			}
		} else if !permanentFile.MatchString(name) && !exportedFile.MatchString(name) && !snapshotFile.MatchString(name) {
			return fmt.Sprintf("the unused file %s/%s", log.Name, name)
		}
	}
	return ""
}

// snapshotListing has the snapshots that were first seen under a node's current process.
type snapshotListing struct {
	starts uint64
	names  []string
}

// snapshotFiles returns the node's complete and partial metadata snapshots, oldest first.
func snapshotFiles(b *view.Broker) []string {
	names := b.Disk.Names(view.DataDir + "/" + view.MetadataLogName)
	return slices.DeleteFunc(names, func(name string) bool { return !snapshotFile.MatchString(name) })
}

// findSnapshot describes metadata that two newer snapshots cover, or returns "". What a crash or a
// shutdown leaves behind may stay until the next snapshot.
func (g *Garbage) findSnapshot(b *view.Broker) string {
	names, earlier := snapshotFiles(b), g.snapshots.of(b)
	if earlier.starts != b.Starts {
		*earlier = snapshotListing{b.Starts, names}
	}
	if len(names) < 2 || slices.Contains(earlier.names, names[len(names)-1]) {
		return ""
	}
	oldest, _ := strconv.ParseInt(names[0][:20], 10, 64)
	if start := int64(b.Log(view.MetadataKey).Start()); len(names) > 2 || start < oldest {
		return fmt.Sprintf("old metadata: the log from offset %d, and the snapshots %s", start, names)
	}
	return ""
}
