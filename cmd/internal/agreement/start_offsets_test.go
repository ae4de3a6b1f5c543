package agreement

import (
	"errors"
	"testing"
)

func TestStartOffsets(t *testing.T) {
	const agree, inconclusive = -1, -2
	one, _ := (&model{logs: parseLogs("a=1"), onRead: func() int { return 1 }}).read(0, 0)
	size, forever := int64(len(one.batches)), retention{bytes: -1}
	for _, test := range []struct {
		name, logs, afterPause string
		limits                 retention
		want                   int64 // the offset of the difference
	}{
		{"equal", "- b=2 | - b=2", "", forever, agree},
		{"follower deleted a live key", "a=1 b=2 | a=1 b=2 | - b=2", "", forever, 0},
		{"leader has compacted the range", ". . a=3 | - - a=3", "", forever, agree},
		{"only aborted records", "a=1! b=2 | - b=2", "", forever, agree},
		{"leader has evicted the range", "_ b=2 | - b=2", "", forever, agree},
		{"expired", "a=1 b=2 c=3 | - - c=3", "", retention{2, -1}, agree},
		{"partly expired", "a=1 b=2 c=3 | - - c=3", "", retention{1, -1}, 1},
		{"beyond the size", "a=1 b=2 c=3 d=4 | - b=2 c=3 d=4", "", retention{0, 3 * size}, agree},
		{"within the size", "a=1 b=2 c=3 d=4 | - b=2 c=3 d=4", "", retention{0, 3*size + 1}, 0},
		{"partly beyond the size", "a=1 b=2 c=3 d=4 | - - c=3 d=4", "", retention{0, 3 * size}, 0},
		{"beyond the size after a commit", "a=1 b=2 | - b=2", "a=1 b=2 c=3 | - b=2 c=3", retention{0, 2 * size}, agree},
		{"leader deletes next", "a=1 b=2 | - b=2", "- b=2 | - b=2", forever, agree},
		{"follower deletes next", "- b=2 | a=1 b=2", "- b=2 | - b=2", forever, agree},
		{"follower stays one deletion behind", "- b=2 c=3 | a=1 b=2 c=3", "- - c=3 | - b=2 c=3", forever, agree},
		{"follower never deletes", "- b=2 | a=1 b=2", "", forever, inconclusive},
	} {
		t.Run(test.name, func(t *testing.T) {
			m := &model{logs: parseLogs(test.logs), compacted: true, limits: test.limits, onRead: func() int { return 2 }}
			if test.afterPause != "" {
				m.onPause = func() { m.logs = parseLogs(test.afterPause) }
			}
			_, _, err := m.compare(limits{maxRecords: 1, maxSuspects: 5})
			d := &Difference{Offset: agree}
			if err != nil && !errors.As(err, &d) {
				d.Offset = inconclusive
			}
			if d.Offset != test.want || d.Offset >= 0 && len(d.Variants) != 2 {
				t.Errorf("got %d (%v), want %d", d.Offset, err, test.want)
			}
		})
	}
}
