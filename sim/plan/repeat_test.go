package plan

import (
	"reflect"
	"strings"
	"testing"
)

const writtenHeader = "barnabas plan 1\nseed 1\nvirtual 9s\nreach clone-started\ndisk ordered\ndisk ordered\ntopic t\n"

func TestRepeatExpandsToItsLines(t *testing.T) {
	const producer = "client 1 fetch-version 12\nproducer 0 topic t acks 1 version 9\n"
	const worker = "client 1 fetch-version 12\nworker 0\n"
	for _, c := range []struct{ short, long string }{
		{
			"repeat 3 every 2s fault 4 at 1s crash broker 1|2 down 1s",
			"fault 4 at 1s crash broker 1 down 1s\nfault 5 at 3s crash broker 2 down 1s\nfault 6 at 5s crash broker 1 down 1s",
		},
		{producer + "repeat 2 every 5us send 0 0s 1x1|2x9", producer + "send 0 0s 1x1\nsend 1 5us 2x9"},
		{worker + "repeat 2 every 1s shift 1 1s write|die", worker + "shift 1 1s write\nshift 2 2s die"},
		{"repeat 2 scenario a 7 all-knobs", "scenario a 7 all-knobs\nscenario a 8 all-knobs"},
	} {
		got, err := Parse(writtenHeader + c.short)
		if err != nil {
			t.Fatalf("%q: %v", c.short, err)
		}
		for _, text := range []string{writtenHeader + c.long, got.String()} {
			if want, err := Parse(text); err != nil || !reflect.DeepEqual(got, want) {
				t.Errorf("%q: got\n%vwant\n%s\nerror: %v", c.short, got, text, err)
			}
		}
	}
}

func TestInvalidRepeatIsRejected(t *testing.T) {
	for _, c := range []struct{ line, want string }{
		{"repeat 0 every 1s fault 1 at 1s lead", "at least 1"},
		{"repeat 40000 scenario a 1\nrepeat 40000 scenario a 1", "line 9: a repeat count"},
		{"repeat 2 scenario " + strings.Repeat("a", 600) + " 1", "at most 512 bytes"},
		{"repeat 2 every 1s repeat 2 every 1s fault 1 at 1s lead", "cannot be repeated"},
		{"repeat 2 every 1s send 1 1s 1x1", "without a preceding client"},
		{"repeat 2 every 1s fault 1 at 1s pause broker 1|3 for 1s", "broker 3 does not exist"},
		{"repeat 99 every 300000h fault 1 at 1s lead", "invalid duration"},
		{"repeat 2 every 1s fault 1 at 1s lead now", `unexpected "now"`},
	} {
		if _, err := Parse(writtenHeader + c.line); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%q: got %v, want %q", c.line, err, c.want)
		}
	}
}
