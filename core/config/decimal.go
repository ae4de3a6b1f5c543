package config

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// Decimals are parsed digit by digit, because core bases no decision on floating point.

// millionths converts a ratio that checkRatio has accepted to millionths, truncating further
// digits.
func millionths(text string) int64 {
	whole, fraction, _ := strings.Cut(text, ".")
	n, _ := strconv.ParseInt("0"+whole+(fraction + "000000")[:6], 10, 64)
	return n
}

// parseAmount parses a number with an optional fraction and exponent, as Kafka prints doubles. It
// returns the integer part, saturating at the largest int64.
func parseAmount(text string, least int64) (int64, error) {
	mantissa, exponent, hasExponent := strings.Cut(strings.ToUpper(text), "E")
	whole, fraction, _ := strings.Cut(mantissa, ".")
	shift := 0
	var err error
	if hasExponent {
		shift, err = strconv.Atoi(exponent)
	}
	if digits := whole + fraction; err != nil || digits == "" || strings.Trim(digits, "0123456789") != "" {
		return 0, errors.New("is not a non-negative number, such as 1000000 or 1.5E6")
	}
	n := int64(0)
	for i := range min(max(len(whole)+shift, 0), 400) {
		digit := int64(0)
		if all := whole + fraction; i < len(all) {
			digit = int64(all[i] - '0')
		}
		if n > (longMax-digit)/10 {
			return longMax, nil
		}
		n = 10*n + digit
	}
	if n < least {
		return 0, fmt.Errorf("is too small: use %d or more", least)
	}
	return n, nil
}
