package queues

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"barnabas/sim/scenario"
)

const (
	deadLetterConfig = "share.dead.letter.prefix"
	deadLetterPrefix = "dead."
)

// deadLetter is a record in a dead-letter topic.
type deadLetter struct {
	offset      int64
	count       int16
	why, member string
}

func sortedDeadLetters(all []deadLetter) []deadLetter {
	return slices.SortedStableFunc(slices.Values(all), func(a, b deadLetter) int { return cmp.Compare(a.offset, b.offset) })
}

// deadLetterTopic returns a group's dead-letter topic. A name that had to be sanitized ends with a
// digest.
func deadLetterTopic(g *group) string {
	if !strings.Contains(g.name, ":") {
		return deadLetterPrefix + g.name
	}
	digest := sha256.Sum256([]byte(g.name))
	return fmt.Sprintf("%s%s--%x", deadLetterPrefix, strings.ReplaceAll(g.name, ":", "_"), digest[:8])
}

// readDeadLetters returns a share partition's dead letters, ordered by offset. Each must equal its
// source record, with headers that identify the source.
func readDeadLetters(r *scenario.Run, q *sharePartition) (all []deadLetter) {
	topic := r.Image().Topics.At(deadLetterTopic(q.group))
	if topic == nil {
		return nil
	}
	for _, one := range r.Read(topic.Name, q.index%int32(topic.Partitions.Len()), 0, false) {
		persisted := make(map[string]string)
		for _, h := range one.Headers {
			if name, isAdded := strings.CutPrefix(h.Key, "__dlq.errors."); isAdded {
				persisted[name] = string(h.Value)
			}
		}
		if !strings.HasPrefix(string(one.Value), q.partition.String()+"@") {
			continue
		}
		scenario.Same(r, "origin of a dead letter", fmt.Sprintf("%s-%s of group %s", persisted["topic"], persisted["partition"], persisted["group"]), q.String())
		offset, _ := strconv.Atoi(persisted["offset"])
		count, _ := strconv.Atoi(persisted["delivery.count"])
		if int64(offset) >= q.end() {
			r.Wrong("a dead letter of %v has offset %d", q, offset)
		}
		one.Offset, one.Headers = int64(offset), one.Headers[:len(one.Headers)-len(persisted)]
		scenario.Same(r, "dead letter", one, q.recordAt(one.Offset))
		reason, member, _ := strings.Cut(strings.TrimSuffix(persisted["message"], " had it last"), "; member ")
		all = append(all, deadLetter{one.Offset, int16(count), reason, member})
	}
	return sortedDeadLetters(all)
}
