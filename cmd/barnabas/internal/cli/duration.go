package main

import (
	"errors"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"
)

// parseTime reads a time as people write it, and returns milliseconds since 1970: these themselves, a time as RFC 3339 has it, a day
// (in UTC), or how long before now it is, as -1h.
func parseTime(text string, now time.Time) (int64, error) {
	if ms, err := strconv.ParseInt(text, 10, 64); err == nil {
		return ms, nil
	}
	if ago, err := parseSpan(text); err == nil && strings.HasPrefix(text, "-") {
		return now.Add(ago).UnixMilli(), nil
	}
	if day, err := time.Parse(time.DateOnly, text); err == nil {
		return day.UnixMilli(), nil
	}
	t, err := time.Parse(time.RFC3339Nano, text)
	return t.UnixMilli(), err
}

// spanWithDays are a sign, days and the rest of a duration.
var spanWithDays = regexp.MustCompile(`^(-?)([0-9]{1,5})d(.*)$`)

// parseSpan reads a duration as Go has it, and with days before the rest: 7d, 1d12h, -2d.
func parseSpan(text string) (time.Duration, error) {
	wrong := errors.New("write a number and its unit, as 500ms, 10s, 5m, 2h or 7d")
	parts := spanWithDays.FindStringSubmatch(text)
	if parts == nil {
		span, err := time.ParseDuration(text)
		if err != nil {
			return 0, wrong
		}
		return span, nil
	}
	var rest time.Duration
	var err error
	if parts[3] != "" {
		rest, err = time.ParseDuration(parts[3])
	}
	days, _ := strconv.Atoi(parts[2])
	span := time.Duration(days)*24*time.Hour + rest
	if err != nil || rest < 0 || span < rest {
		return 0, wrong
	}
	if parts[1] != "" {
		span = -span
	}
	return span, nil
}

// spanValue is a flag that takes a duration with days.
type spanValue time.Duration

func (v *spanValue) String() string { return time.Duration(*v).String() }
func (v *spanValue) Type() string   { return "duration" }

func (v *spanValue) Set(text string) error {
	span, err := parseSpan(text)
	*v = spanValue(span)
	return err
}

// spanVar declares a flag for a duration.
func spanVar(flags *pflag.FlagSet, span *time.Duration, name string, standard time.Duration, usage string) {
	*span = standard
	flags.Var((*spanValue)(span), name, usage)
}
