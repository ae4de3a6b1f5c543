package config

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// Decimals are parsed digit by digit, because core bases no decision on floating point.

// decimal is a non-negative number whose value is 0.digits times 10 to the power of point. digits
// has no leading or trailing zeros, and is empty for zero.
type decimal struct {
	digits string
	point  int64
}

// parseDecimal parses a non-negative number in the decimal syntax of Java's Double.parseDouble, as
// Kafka does: with an optional sign, fraction, exponent and type suffix, or as Infinity.
func parseDecimal(text string) (d decimal, ok bool) {
	text, isNegative := strings.CutPrefix(text, "-")
	if !isNegative {
		text = strings.TrimPrefix(text, "+")
	}
	if text == "Infinity" {
		return decimal{"1", intMax}, !isNegative
	}
	text = strings.ToUpper(text)
	if strings.HasSuffix(text, "D") || strings.HasSuffix(text, "F") {
		text = text[:len(text)-1]
	}
	mantissa, exponent, hasExponent := strings.Cut(text, "E")
	whole, fraction, _ := strings.Cut(mantissa, ".")
	var err error
	if hasExponent {
		d.point, err = strconv.ParseInt(exponent, 10, 32) // saturates
	}
	all := whole + fraction
	if errors.Is(err, strconv.ErrSyntax) || all == "" || strings.Trim(all+strings.TrimLeft(exponent, "+-"), "0123456789") != "" {
		return decimal{}, false
	}
	significant := strings.TrimLeft(all, "0")
	if significant == "" {
		return decimal{}, true
	}
	return decimal{strings.TrimRight(significant, "0"), d.point + int64(len(significant)-len(fraction))}, !isNegative
}

// scaled returns the integer part of d times 10 to the given power, saturating at the largest int64.
func (d decimal) scaled(power int64) (n int64) {
	for i := range d.point + power {
		digit := int64(0)
		if i < int64(len(d.digits)) {
			digit = int64(d.digits[i] - '0')
		}
		if n > (longMax-digit)/10 {
			return longMax
		}
		n = 10*n + digit
	}
	return n
}

// parseRatio parses a number from 0 to 1. It returns millionths, truncating further digits.
func parseRatio(text string) (int64, error) {
	d, ok := parseDecimal(text)
	switch {
	case !ok:
		return 0, errors.New("is not a decimal fraction, such as 0.5")
	case d.point > 0 && d != decimal{"1", 1}:
		return 0, errors.New("is out of range: use 0 to 1")
	}
	return d.scaled(6), nil
}

// parseAmount returns the integer part of a number, saturating at the largest int64.
func parseAmount(text string, least int64) (int64, error) {
	d, ok := parseDecimal(text)
	if !ok {
		return 0, errors.New("is not a non-negative number, such as 1000000 or 1.5E6")
	}
	n := d.scaled(0)
	if n < least {
		return 0, fmt.Errorf("is too small: use %d or more", least)
	}
	return n, nil
}
