package console

import (
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestCacheSharesLoadsAndOutlastsAStall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		loads, proceed := 0, make(chan bool, 1)
		c := cache[int]{load: func(*int) (*int, time.Duration) {
			<-proceed
			loads++
			return new(loads), time.Hour
		}}
		proceed <- true
		concurrently(func() { c.get() }, func() { c.get() })
		if got := *c.get(); got != 1 {
			t.Errorf("loads: got %d, want 1", got)
		}
		c.expire()
		if got := *c.get(); got != 1 {
			t.Errorf("during a stalled load: got sample %d, want 1", got)
		}
		proceed <- true
		if got := *c.get(); got != 2 {
			t.Errorf("after the stall: got sample %d, want 2", got)
		}
	})
}

func TestAPanicDoesNotEndTheProcess(t *testing.T) {
	log.SetOutput(t.Output())
	defer log.SetOutput(os.Stderr)
	c := cache[int]{load: func(*int) (*int, time.Duration) {
		concurrently(func() { panic("in a request") })
		panic("in a load")
	}}
	if c.get() == nil {
		t.Error("got no sample")
	}
}

func TestMemoryIsBounded(t *testing.T) {
	var h history
	var l timeline
	k := keyedCache[int]{load: func(string, *int) (*int, time.Duration) { return new(0), time.Hour }}
	start := time.Now()
	l.add(start, kindFault, levelError, strings.Repeat("é", 1000))
	for i := range maxSeries + 10 {
		h.add(strconv.Itoa(i), start, 1, false)
		l.add(start, kindGroup, levelOK, "rebalanced")
		k.get(strconv.Itoa(i))
	}
	h.add("viewed", start, 1, true)
	if len(h.series) != maxSeries || h.points("viewed") == nil || len(k.recent) != maxCachedNames {
		t.Errorf("got %d series and %d caches", len(h.series), len(k.recent))
	}
	if e := l.events[len(l.events)-1]; len(l.events) != maxEventsPerKind+1 || e.Kind != kindFault || len(e.Text) > maxEventBytes+len("…") {
		t.Errorf("got %d events, the oldest %+v", len(l.events), e)
	}
	for i := range 3600 {
		h.add("viewed", start.Add(time.Duration(i)*time.Second), 1, true)
	}
	if n := len(h.points("viewed")); len(h.series) != 1 || n != 601 {
		t.Errorf("after an hour: got %d series and %d points, want 1 and 601", len(h.series), n)
	}
}

func TestFailoverIsNoBurst(t *testing.T) {
	a, b := partitionID{"orders", 0}, partitionID{"orders", 1}
	before := counters{time.Unix(100, 0), offsets{a: 10}}
	if got := (counters{time.Unix(102, 0), offsets{a: 30, b: 1e6}}).ratesSince(before)["orders"]; got != 10 {
		t.Errorf("rate: got %v, want 10", got)
	}
}

func TestPayload(t *testing.T) {
	for data, want := range map[string]string{
		"":                     `{text  0 0}`,
		"a\tb":                 "{text a\tb 3 3}",
		"abcdefgé":             `{text abcdefg 9 7}`,
		`{"a": 12345}`:         `{json {"a": 12 12 8}`,
		`{"a": 1`:              `{text {"a": 1 7 7}`,
		"\x00\x00\x00\x00\x01": `{binary 00 00 00 00 01 5 5}`,
		"a\xc3":                `{binary 61 c3 2 2}`,
	} {
		p := newPayload([]byte(data), len(data), 8, maxBinaryBytes)
		if got := fmt.Sprintf("{%s %s %d %d}", p.Format, p.Text, p.Bytes, p.Shown); got != want {
			t.Errorf("%q: got %s, want %s", data, got, want)
		}
	}
	for data, want := range map[string]string{
		"\x00\x00\x00\x00\x07{}":   "7 {}",
		"\x00\x04\x00\x00\x00{}":   "67108864 {}",
		"caf\xe9 \x1b[0m":          `0 caf\xe9 \x1b[0m`,
		"\x00\xff\x01\x02\x03\x04": "0 ",
	} {
		if p := newPayload([]byte(data), len(data), maxValueBytes, maxBinaryBytes); fmt.Sprint(p.SchemaID, " ", p.Escaped) != want {
			t.Errorf("%q: got %+v, want the schema ID and text %s", data, p, want)
		}
	}
	if p := newPayload(make([]byte, 1<<20), 1<<20, maxValueBytes, maxBinaryBytes); p.Shown != maxBinaryBytes || p.Bytes != 1<<20 {
		t.Errorf("a large binary value: got %d of %d bytes", p.Shown, p.Bytes)
	}
}
