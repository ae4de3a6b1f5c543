package cli

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"sync"
	"time"
)

// A number counts as Unix milliseconds only in this range, from September 2001 to 2099. No current
// time in another unit is in it, nor is a date that is written without separators.
const (
	minUnixMillis = 1_000_000_000_000
	maxUnixMillis = 4_102_444_800_000 - 1
)

var errNotTime = errors.New("use Unix milliseconds, 2006-01-02T15:04:05Z, 2006-01-02 (UTC), or -1h for an hour ago")

// dateTimePattern captures the year, month, day, hour, minute, second, fraction and zone of an ISO
// 8601 time. A blank may replace the T and precede the zone.
var dateTimePattern = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?i)^(\d{4})-?(\d\d)-?(\d\d)[T ](\d\d):?(\d\d)(?::?(\d\d)([.,]\d{1,9})?)?` +
		` ?(Z|UTC|GMT|[+-](?:[01]\d|2[0-3])(?::?[0-5]\d)?)?$`)
})

// ParseTime returns a time in Unix milliseconds, which is never negative. It accepts a time with
// its zone, a date in UTC, a negative duration from now such as -1h, plausible Unix milliseconds,
// and 0.
func ParseTime(text string, now time.Time) (int64, error) {
	text = strings.TrimSpace(text)
	if digits := strings.TrimLeft(text, "+-"); digits != "" && strings.Trim(digits, "0123456789") == "" {
		return parseUnixMillis(text)
	}
	if ago, err := ParseDuration(text); err == nil && text[0] == '-' {
		return max(now.Add(ago).UnixMilli(), 0), nil
	}
	t, err := parseDateTime(text)
	if err != nil {
		return 0, err
	}
	if t.UnixMilli() < 0 {
		return 0, errors.New("it is before 1970")
	}
	return t.UnixMilli(), nil
}

func parseUnixMillis(text string) (int64, error) {
	if text == "0" {
		return 0, nil
	}
	ms, err := ParseInt(text, 1, 1<<62)
	switch {
	case err != nil, text[0] == '0': // a date may begin with a padded month
		return 0, errNotTime
	case ms < minUnixMillis || ms > maxUnixMillis:
		return 0, fmt.Errorf("a number means Unix milliseconds, so this is %s; "+
			"append 000 to seconds, or use the form 2006-01-02T15:04:05Z", FormatTime(ms))
	}
	return ms, nil
}

func parseDateTime(text string) (time.Time, error) {
	if date, err := time.Parse(time.DateOnly, text); err == nil {
		return date, nil
	}
	parts := dateTimePattern().FindStringSubmatch(text)
	if parts == nil {
		return time.Time{}, errNotTime
	}
	zone := strings.ReplaceAll(parts[8], ":", "")
	switch {
	case zone == "":
		return time.Time{}, errors.New("it has no time zone; append Z for UTC, or an offset such as +01:00")
	case zone[0] != '+' && zone[0] != '-':
		zone = "Z"
	case len(zone) == len("+01"):
		zone += "00"
	}
	t, err := time.Parse("20060102150405Z0700", strings.Join(parts[1:6], "")+cmp.Or(parts[6], "00")+parts[7]+zone)
	if err != nil {
		return t, errors.New("there is no such date or time of day")
	}
	return t, nil
}

// FormatTime formats Unix milliseconds in UTC. ParseTime accepts the result for 1970 to 9999.
func FormatTime(ms int64) string { return time.UnixMilli(ms).UTC().Format(time.RFC3339Nano) }
