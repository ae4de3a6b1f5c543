package cli

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/pflag"
	"pgregory.net/rapid"

	_ "barnabas/fuzz/seeded"
)

var testNow = time.Date(2027, 1, 5, 12, 0, 0, 0, time.UTC)

func TestParseTime(t *testing.T) {
	const want = "2027-01-04T14:59:00Z"
	for text, want := range map[string]string{
		want: want, "2027-01-04t14:59z": want, "2027-01-04 14:59:00 UTC": want, "20270104T145900.000Z": want,
		"2027-01-04 15:59:00.000+01:00": want, "2027-01-04 09:29 -0530": want, "2027-01-04 16:59:00+02": want,
		"1799074740000": want, "-21h1m": want, " 2027-01-04T14:59:00,000000001+00:00\n": want,
		"2027-01-04": "2027-01-04T00:00:00Z", "-7d": "2026-12-29T12:00:00Z", "1970-01-01T00:00:01.5Z": "1970-01-01T00:00:01.5Z",
		"0": "1970-01-01T00:00:00Z", "-99999d": "1970-01-01T00:00:00Z",
	} {
		if got, err := ParseTime(text, testNow); err != nil || FormatTime(got) != want {
			t.Errorf("%q: got %s and error %v, want %s", text, FormatTime(got), err, want)
		}
	}
	for _, text := range []string{
		"", "-", "noon", "1h", "-1", "-0", "1500", "2027", "1970-13-01", "1969-12-31", "2027-02-30T00:00Z", "2027-01-04T24:00Z",
		"2027-01-04T14:59:00", "2027-01-04 14:59 CET", "2027-01-04T14:59+25:00", "01/04/2027", "1799074740.5", "-1M",
	} {
		if got, err := ParseTime(text, testNow); err == nil {
			t.Errorf("%q: got %s, want an error", text, FormatTime(got))
		}
	}
}

func drawTime(t *rapid.T, firstYear, lastYear int) time.Time {
	first, end := time.Date(firstYear, 1, 1, 0, 0, 0, 0, time.UTC), time.Date(lastYear+1, 1, 1, 0, 0, 0, 0, time.UTC)
	zone := time.FixedZone("", 15*60*rapid.IntRange(-48, 56).Draw(t, "quarter hours"))
	return time.UnixMilli(rapid.Int64Range(first.UnixMilli(), end.UnixMilli()-1).Draw(t, "ms")).In(zone)
}

func TestPrintedTimesAreAccepted(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		at := drawTime(t, 1970, 9998)
		for _, text := range []string{
			FormatTime(at.UnixMilli()), at.Format("2006-01-02T15:04:05.000Z07:00"), // logs and --watch
			at.Format("2006-01-02 15:04:05.000Z07:00"), at.UTC().Format("2006-01-02 15:04:05.000 MST"), // web pages
			at.UTC().Format("20060102T150405.000Z"), // restore points
		} {
			if got, err := ParseTime(text, testNow); err != nil || got != at.UnixMilli() {
				t.Fatalf("%q: got %d and error %v, want %d", text, got, err, at.UnixMilli())
			}
		}
	})
}

func TestOnlyMillisecondsAreANumericTime(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		at := drawTime(t, 2002, 2099)
		if got, err := ParseTime(fmt.Sprint(at.UnixMilli()), testNow); err != nil || got != at.UnixMilli() {
			t.Fatalf("%d: got %d and error %v", at.UnixMilli(), got, err)
		}
		others := []string{fmt.Sprint(at.Unix()), fmt.Sprint(at.UnixMicro()), fmt.Sprint(at.UnixNano())}
		for _, layout := range []string{"2006", "20060102", "2006010215", "200601021504", "20060102150405", "060102150405", "01022006150405"} {
			others = append(others, at.Format(layout))
		}
		for _, text := range others {
			if got, err := ParseTime(text, testNow); err == nil {
				t.Fatalf("%s: got %s, want an error", text, FormatTime(got))
			}
		}
	})
}

func TestPrintedDurationsAreAccepted(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		d := time.Duration(rapid.Int64Range(0, int64(99999*day)).Draw(t, "ns"))
		for text, want := range map[string]time.Duration{d.String(): d, FormatDuration(d): d, "-" + FormatDuration(d): -d} {
			if got, err := ParseDuration(text); err != nil || got != want {
				t.Fatalf("%q: got %v and error %v, want %v", text, got, err, want)
			}
		}
	})
}

func TestParseByteRate(t *testing.T) {
	for text, want := range map[string]float64{
		"1000": 1000, "010": 10, "010kB": 10_000, "1e6": 1e6, "1.1MB/s": 1_100_000, "512 KiB/s": 512 << 10, "10KB": 10_000,
		"1.1 KiB": 1126, "5 bytes": 5, "1Gbit/s": 125e6, "2TiB": 2 << 40,
		"": 0, "0": 0, "-1MB": 0, "0.5": 0, "8Mb/s": 0, "8mb": 0, "1Gbps": 0, "8b": 0, "10M": 0, "10Mi": 0, "MB": 0, "0x10": 0,
		"1_000": 0, "1,5MB": 0, "Inf": 0, "NaN": 0, "1e999": 0, "10MB/h": 0, "3bit": 0,
	} {
		if got, err := ParseByteRate(text); got != want || (err == nil) != (want > 0) {
			t.Errorf("%q: got %v and error %v, want %v", text, got, err, want)
		}
	}
}

func TestSizesKeepTheirUnit(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		n, unit := rapid.Int64Range(1, 8000).Draw(t, "n"), rapid.SampledFrom(byteUnits).Draw(t, "unit")
		want := n * unit.bytes
		for _, text := range []string{
			fmt.Sprintf("%d%sB", n, unit.prefix), fmt.Sprintf("%05d %sB/s", n, unit.prefix),
			fmt.Sprintf("%d%sbit/s", 8*n, unit.prefix), FormatByteRate(float64(want)),
		} {
			if got, err := ParseByteRate(text); err != nil || got != float64(want) {
				t.Fatalf("%q: got %v and error %v, want %d", text, got, err, want)
			}
		}
		if got, err := ParseSize(fmt.Sprintf("%d%sb", n, unit.prefix)); err == nil {
			t.Fatalf("a lowercase b: got %d, want an error", got)
		}
		if got, err := ParseSize(FormatBytes(want)); err != nil || math.Abs(float64(got-want)) > 0.051*float64(want) {
			t.Fatalf("%q: got %d and error %v, want about %d", FormatBytes(want), got, err, want)
		}
	})
}

// runWithFlags runs a command with a flag of each type, and returns the value of the named one.
func runWithFlags(name, text string) (value string, code int) {
	prepare := func(_ *Program, flags *pflag.FlagSet) func() int {
		flags.Int("int", 0, "")
		flags.Int16("int16", 0, "")
		flags.Int32("batch-bytes", 0, "")
		flags.Uint64("uint64", 0, "")
		flags.Float64("float", 0, "")
		flags.Duration("duration", 0, "")
		flags.Int32Slice("ids", []int32{7}, "")
		flags.DurationSlice("durations", nil, "")
		flags.StringSlice("names", []string{"default"}, "")
		flags.StringArray("array", nil, "")
		return func() int {
			value = flags.Lookup(name).Value.String()
			return ExitOK
		}
	}
	var output strings.Builder
	root := &Command{Name: "barnabas", Subcommands: []*Command{{Name: "x", Prepare: prepare}}}
	code = (&Program{Root: root, Stdout: &output, Stderr: &output}).Run([]string{"x", "--" + name, text})
	return value, code
}

func TestFlagsUseOwnParsers(t *testing.T) {
	for _, c := range []struct{ name, text, want string }{
		{"int", "08", "8"},
		{"int", "0x10", ""},
		{"int", "1_000", ""},
		{"int", "1kB", ""},
		{"int", "", ""},
		{"int16", "-32768", "-32768"},
		{"int16", "32768", ""},
		{"uint64", "018446744073709551615", "18446744073709551615"},
		{"uint64", "-1", ""},
		{"batch-bytes", "1MiB", "1048576"},
		{"batch-bytes", "2GiB", ""},
		{"batch-bytes", "1Mb", ""},
		{"float", "010.50", "10.5"},
		{"float", "0x1p4", ""},
		{"float", "NaN", ""},
		{"duration", "1d", "24h0m0s"},
		{"ids", "010, 2\n3", "[10,2,3]"},
		{"ids", "1,,2", ""},
		{"ids", "1 2", ""},
		{"durations", "1d,2ms", "[24h0m0s,2ms]"},
		{"names", "a , b\r\nc\n", "[a,b,c]"},
		{"names", `"a,b",c`, `["a,b",c]`},
		{"names", "", ""},
		{"names", "a,", ""},
		{"array", "a, 010", `["a, 010"]`},
	} {
		if got, code := runWithFlags(c.name, c.text); got != c.want || (code == ExitUsage) != (c.want == "") {
			t.Errorf("--%s %q: got %q and exit code %d, want %q", c.name, c.text, got, code, c.want)
		}
	}
}

func TestPaddedIntegersAreDecimal(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		n := rapid.IntRange(0, math.MaxInt16).Draw(t, "n")
		name := rapid.SampledFrom([]string{"int", "int16", "batch-bytes", "uint64", "float", "ids"}).Draw(t, "flag")
		text := fmt.Sprintf("%0*d", rapid.IntRange(1, 8).Draw(t, "width"), n)
		if got, _ := runWithFlags(name, text); strings.Trim(got, "[]") != fmt.Sprint(n) {
			t.Fatalf("--%s %s: got %q, want %d", name, text, got, n)
		}
	})
}

func TestListsKeepAllEntries(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		want := rapid.SliceOfN(rapid.StringMatching(`[a-z#._:=-]{1,5}`), 1, 6).Draw(t, "entries")
		text := want[0]
		for _, entry := range want[1:] {
			text += rapid.SampledFrom([]string{",", ", ", " ,\t", "\n", "\r\n"}).Draw(t, "separator") + entry
		}
		if got, err := ParseList(text); err != nil || !slices.Equal(got, want) {
			t.Fatalf("%q: got %q and error %v, want %q", text, got, err, want)
		}
	})
}

func TestParsersSurviveAnyText(t *testing.T) {
	pieces := strings.Fields(`0 1 9 2027 01 - + . , : / e d h s k Mi B b bit T Z " é K`)
	rapid.Check(t, func(t *rapid.T) {
		text := strings.Join(rapid.SliceOfN(rapid.SampledFrom(append(pieces, " ")), 0, 6).Draw(t, "pieces"), "")
		ms, _ := ParseTime(text, testNow)
		size, _ := ParseSize(text)
		entries, _ := ParseList(text)
		if ms < 0 || size < 0 || slices.Contains(entries, "") {
			t.Fatalf("%q: got the time %d, the size %d and the list %q", text, ms, size, entries)
		}
	})
}

func TestConfigValuesTakeUnits(t *testing.T) {
	for pair, want := range map[string]string{
		"retention.bytes=1GiB": "1073741824", "retention.bytes=-1": "-1", "retention.bytes=1Gb": "1Gb", "retention.bytes=7d": "7d",
		"retention.ms=7d": "604800000", "retention.ms=1GB": "1GB", "broker.rack=1B": "1B",
	} {
		name, value, _ := strings.Cut(pair, "=")
		if got := NormalizeConfigValue(name, value); got != want {
			t.Errorf("%s: got %q, want %q", pair, got, want)
		}
	}
}
