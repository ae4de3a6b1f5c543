package cli

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/spf13/pflag"
)

// daysPattern captures the sign, the days and the remainder of a duration.
var daysPattern = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^(-?)([0-9]{1,5})d([0-9].*[a-z])?$`)
})

const day = 24 * time.Hour

// ParseDuration extends time.ParseDuration with leading days: 7d, 1d12h, -2d.
func ParseDuration(text string) (time.Duration, error) {
	invalid := errors.New("want a number with a unit, such as 500ms, 10s, 5m, 2h or 7d")
	text = strings.TrimSpace(text)
	parts := daysPattern().FindStringSubmatch(text)
	if parts == nil {
		d, err := time.ParseDuration(text)
		if err != nil {
			return 0, invalid
		}
		return d, nil
	}
	rest, err := time.ParseDuration(cmp.Or(parts[3], "0"))
	days, _ := strconv.Atoi(parts[2])
	d := time.Duration(days)*day + rest
	if err != nil || d < rest {
		return 0, invalid
	}
	if parts[1] != "" {
		d = -d
	}
	return d, nil
}

// FormatDuration formats a duration that is not negative with days, as in 7d or 1d12h0m0s.
func FormatDuration(d time.Duration) string {
	switch {
	case d < day:
		return d.String()
	case d%day == 0:
		return fmt.Sprintf("%dd", d/day)
	}
	return fmt.Sprintf("%dd%v", d/day, d%day)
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
