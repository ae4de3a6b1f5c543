// Package extension removes from messages the fields that an earlier release neither sends nor reads.
// The definitions of core/protocol declare the release of each field, and drop.gen.go follows from them.
package extension

import (
	"fmt"
	"slices"
)

// Release is a release of Barnabas, such as 0.8.
type Release struct{ Major, Minor uint }

// ParseRelease parses the result of String.
func ParseRelease(text string) (r Release, ok bool) {
	_, err := fmt.Sscanf(text, "%d.%d", &r.Major, &r.Minor)
	return r, err == nil && r.String() == text
}

func (r Release) String() string { return fmt.Sprintf("%d.%d", r.Major, r.Minor) }

// Before reports whether r is older than the other release.
func (r Release) Before(other Release) bool {
	return r.Major < other.Major || r.Major == other.Major && r.Minor < other.Minor
}

// Oldest returns the oldest release that runs beside the current one.
func Oldest() Release { return Release{0, 9} }

// EarlierReleases returns the releases that run beside the current one and lack extensions, oldest
// first.
func EarlierReleases() []Release {
	return slices.DeleteFunc(slices.Clone(releases[:len(releases)-1]), func(r Release) bool { return r.Before(Oldest()) })
}
