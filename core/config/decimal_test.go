package config

import "testing"

func TestDecimals(t *testing.T) {
	for text, want := range map[string]int64{"0": 0, "0.5": 500000, "1": 1000000, "1.0": 1000000, ".25": 250000, "0.1234567": 123456, "000.1": 100000} {
		v, err := Rule{Type: Ratio}.parse(text)
		if err != nil || v.number != want {
			t.Errorf("%s has %d millionths, %v; want %d", text, v.number, err, want)
		}
	}
	rule := Rule{Type: Amount, Min: 1}
	for text, want := range map[string]int64{
		"1": 1, "1000000": 1000000, "1.5E6": 1500000, "12.9": 12, "2e3": 2000, "1500E-2": 15, doubleMax: longMax, "9223372036854775807": longMax,
		"9223372036854775808": longMax, "0.0001E5": 10,
	} {
		if v, err := rule.parse(text); err != nil || v.number != want {
			t.Errorf("%s is %d, %v; want %d", text, v.number, err, want)
		}
	}
	for _, text := range []string{"", "-1", "1E", "E5", "x", "1,5", "0", "0.9", "1E-1", "1.2.3", "NaN"} {
		if v, err := rule.parse(text); err == nil {
			t.Errorf("%q was accepted as %d", text, v.number)
		}
	}
}

// Kafka describes a ratio below 0.001 with an exponent, and MirrorMaker copies that text.
func TestRatioInJavaSyntax(t *testing.T) {
	const invalid = -1
	for text, want := range map[string]int64{
		"1.0E-4": 100, "5e-1": 500000, "+0.5": 500000, "0.5d": 500000, "0.25F": 250000, "100E-2": 1000000, "0.01e+2": 1000000,
		"0E2000000000": 0, "1E-2000000000": 0, "1.": 1000000,
		"1E1": invalid, "1.0000001": invalid, "11E-1": invalid, "1E2000000000": invalid, "-1E-4": invalid, "1E": invalid,
		"d": invalid, "0.5dd": invalid, "++1": invalid,
	} {
		v, err := Rule{Type: Ratio}.parse(text)
		if err != nil {
			v.number = invalid
		}
		if v.number != want {
			t.Errorf("%s: got %d millionths and error %v, want %d", text, v.number, err, want)
		}
	}
}
