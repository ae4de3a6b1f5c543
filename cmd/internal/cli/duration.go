package cli

import (
	"errors"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"
)

// ParseTime returns the Unix time in milliseconds for that number itself, an RFC 3339 time, a date
// in UTC, or a negative duration from now such as -1h.
func ParseTime(text string, now time.Time) (int64, error) {
	if ms, err := strconv.ParseInt(text, 10, 64); err == nil {
		return ms, nil
	}
	if ago, err := ParseDuration(text); err == nil && strings.HasPrefix(text, "-") {
		return now.Add(ago).UnixMilli(), nil
	}
	if day, err := time.Parse(time.DateOnly, text); err == nil {
		return day.UnixMilli(), nil
	}
	t, err := time.Parse(time.RFC3339Nano, text)
	return t.UnixMilli(), err
}

// daysPattern captures the sign, the days and the remainder of a duration.
var daysPattern = regexp.MustCompile(`^(-?)([0-9]{1,5})d(.*)$`)

// ParseDuration extends time.ParseDuration with leading days: 7d, 1d12h, -2d.
func ParseDuration(text string) (time.Duration, error) {
	invalid := errors.New("want a number with a unit, such as 500ms, 10s, 5m, 2h or 7d")
	parts := daysPattern.FindStringSubmatch(text)
	if parts == nil {
		d, err := time.ParseDuration(text)
		if err != nil {
			return 0, invalid
		}
		return d, nil
	}
	var rest time.Duration
	var err error
	if parts[3] != "" {
		rest, err = time.ParseDuration(parts[3])
	}
	days, _ := strconv.Atoi(parts[2])
	d := time.Duration(days)*24*time.Hour + rest
	if err != nil || rest < 0 || d < rest {
		return 0, invalid
	}
	if parts[1] != "" {
		d = -d
	}
	return d, nil
}

// durationValue is a pflag.Value for ParseDuration.
type durationValue time.Duration

func (v *durationValue) String() string { return time.Duration(*v).String() }
func (v *durationValue) Type() string   { return "duration" }

func (v *durationValue) Set(text string) error {
	d, err := ParseDuration(text)
	*v = durationValue(d)
	return err
}

// DurationVar declares a duration flag that accepts days.
func DurationVar(flags *pflag.FlagSet, d *time.Duration, name string, defaultValue time.Duration, usage string) {
	*d = defaultValue
	flags.Var((*durationValue)(d), name, usage)
}
