package nemesis

import (
	"bytes"
	"slices"
	"testing"

	"barnabas/core/record"
)

func TestCorruptionLooksTorn(t *testing.T) {
	const position = 700
	file := func(fill byte) []byte {
		b := record.NewBuilder(nil, 0, 1)
		b.Append(1, nil, bytes.Repeat([]byte{fill}, 2000))
		return slices.Concat(make([]byte, position), b.Finish(0), make([]byte, 1024))
	}
	flipped := func(p []byte, at int) []byte {
		p = slices.Clone(p)
		p[at] ^= 1
		return p
	}
	text, zeros := file('x'), file(0)
	for _, c := range []struct {
		name           string
		stored, intact []byte
		rebooted, want bool
	}{
		{"intact batch", zeros, zeros, true, false},
		{"corruption before the batch", flipped(zeros, position-1), zeros, true, false},
		{"corruption behind the batch", flipped(zeros, len(zeros)-1024), zeros, true, false},
		{"zero sectors only around the batch", flipped(text, 900), text, false, false},
		{"missing file", nil, nil, true, false},
		{"zero sector in the batch", flipped(zeros, 900), zeros, false, true},
		{"reboot", flipped(text, 900), text, true, true},
		{"short file", text[:900], text, false, true},
	} {
		if got := corruptionLooksTorn(c.stored, c.intact, position, c.rebooted); got != c.want {
			t.Errorf("%s: got %v, want %v", c.name, got, c.want)
		}
	}
}
