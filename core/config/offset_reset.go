package config

import (
	"errors"
	"strconv"
	"strings"
	"time"
)

// OffsetReset is where a share group starts reading a partition. The zero value means latest.
type OffsetReset struct {
	Earliest   bool
	ByDuration time.Duration // if nonzero, start at the first record within this age
}

const byDuration = "by_duration:"

// parseOffsetReset parses a value of share.auto.offset.reset.
func parseOffsetReset(text string) (OffsetReset, error) {
	switch back, timed := strings.CutPrefix(text, byDuration); {
	case timed:
		d, err := parseISODuration(back)
		return OffsetReset{ByDuration: d}, err
	case text == "earliest":
		return OffsetReset{Earliest: true}, nil
	case text == "latest":
		return OffsetReset{}, nil
	}
	return OffsetReset{}, errors.New("is not one of earliest, latest, by_duration:PT1H")
}

// parseISODuration parses an ISO 8601 duration in days or smaller units, such as P1DT2H or PT0.5S.
func parseISODuration(text string) (sum time.Duration, err error) {
	wrong := errors.New("has no valid ISO 8601 duration after by_duration:; use PT1H for an hour or P1D for a day")
	rest, begins := strings.CutPrefix(strings.ToUpper(text), "P")
	date, clock, timed := strings.Cut(rest, "T")
	if !begins || date+clock == "" || timed && clock == "" {
		return 0, wrong
	}
	for _, part := range []struct {
		of    *string
		unit  string
		worth time.Duration
	}{{&date, "D", 24 * time.Hour}, {&clock, "H", time.Hour}, {&clock, "M", time.Minute}, {&clock, "S", time.Second}} {
		number, rest, found := strings.Cut(*part.of, part.unit)
		if !found {
			continue
		}
		*part.of = rest
		whole, fraction, broken := strings.Cut(number, ".")
		n, err := strconv.ParseUint(whole, 10, 32)
		if err != nil || broken && (part.unit != "S" || strings.Trim(fraction, "0123456789") != "") {
			return 0, wrong
		}
		sum += time.Duration(n) * part.worth
		if fraction != "" {
			thousandths, _ := strconv.ParseUint((fraction + "00")[:3], 10, 32)
			sum += time.Duration(thousandths) * time.Millisecond
		}
		if sum < 0 || sum > maxISODuration {
			return 0, errors.New("is too long: use at most 100 years")
		}
	}
	if date+clock != "" {
		return 0, wrong
	}
	return sum, nil
}

const maxISODuration = 100 * 366 * 24 * time.Hour
