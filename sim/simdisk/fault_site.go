package simdisk

import (
	"path"
	"strings"
)

// Site identifies one operation of a program across runs: the Nth operation of its kind on files of
// its class.
type Site struct {
	Kind  Kind
	Class string
	Nth   uint64 // counted from 1
}

// RecordSites makes the machine record the site of every operation until EndFaults.
func (m *Machine) RecordSites() { m.siteCounts = map[Site]uint64{} }

// Sites returns the recorded sites in submission order.
func (m *Machine) Sites() []Site { return m.sites }

func (m *Machine) recordSite(o *operation) {
	site := Site{Kind: o.kind, Class: Class(o.name())}
	m.siteCounts[site]++
	site.Nth = m.siteCounts[site]
	m.sites = append(m.sites, site)
}

// Class returns the class of a path: its base name with every number replaced by #. The class of
// the root is "/".
func Class(name string) string {
	if name = path.Base(name); name == "." {
		return "/"
	}
	var class strings.Builder
	inNumber := false
	for _, c := range []byte(name) {
		digit := c >= '0' && c <= '9'
		switch {
		case !digit:
			class.WriteByte(c)
		case !inNumber:
			class.WriteByte('#')
		}
		inNumber = digit
	}
	return class.String()
}

// Match reports whether a path matches a pattern in the syntax of path.Match. The pattern applies
// to the base name, or to the whole path if it contains a slash. The empty pattern matches
// everything.
func Match(pattern, name string) bool {
	if pattern == "" {
		return true
	}
	if !strings.Contains(pattern, "/") {
		name = path.Base(name)
	}
	fits, err := path.Match(pattern, name)
	return fits && err == nil
}
