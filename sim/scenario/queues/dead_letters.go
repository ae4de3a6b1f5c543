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
	letterSetting = "share.dead.letter.prefix"
	letterPrefix  = "dead."
)

// letter is the copy of a record that a group has given up.
type letter struct {
	offset      int64
	count       int16
	why, member string
}

func sortedLetters(all []letter) []letter {
	return slices.SortedStableFunc(slices.Values(all), func(a, b letter) int { return cmp.Compare(a.offset, b.offset) })
}

// letterTopic returns a group's dead-letter topic. A name that had to be folded ends with a digest.
func letterTopic(g *group) string {
	if !strings.Contains(g.name, ":") {
		return letterPrefix + g.name
	}
	digest := sha256.Sum256([]byte(g.name))
	return fmt.Sprintf("%s%s--%x", letterPrefix, strings.ReplaceAll(g.name, ":", "_"), digest[:8])
}

// readLetters returns the dead letters of a queue by their offsets. Each must be its record, with headers that say where it comes from.
func readLetters(r *scenario.Run, q *queue) (all []letter) {
	topic := r.Image().Topics.At(letterTopic(q.group))
	if topic == nil {
		return nil
	}
	for _, one := range r.Read(topic.Name, q.index%int32(topic.Partitions.Len()), 0, false) {
		told := make(map[string]string)
		for _, h := range one.Headers {
			if name, isAdded := strings.CutPrefix(h.Key, "__dlq.errors."); isAdded {
				told[name] = string(h.Value)
			}
		}
		if !strings.HasPrefix(string(one.Value), q.partition.String()+"@") {
			continue
		}
		scenario.Same(r, "the origin of a dead letter", fmt.Sprintf("%s-%s of group %s", told["topic"], told["partition"], told["group"]), q.String())
		offset, _ := strconv.Atoi(told["offset"])
		count, _ := strconv.Atoi(told["delivery.count"])
		if int64(offset) >= q.end() {
			r.Wrong("a dead letter of %v has offset %d", q, offset)
		}
		one.Offset, one.Headers = int64(offset), one.Headers[:len(one.Headers)-len(told)]
		scenario.Same(r, "a dead letter", one, q.recordAt(one.Offset))
		why, member, _ := strings.Cut(strings.TrimSuffix(told["message"], " had it last"), "; member ")
		all = append(all, letter{one.Offset, int16(count), why, member})
	}
	return sortedLetters(all)
}
