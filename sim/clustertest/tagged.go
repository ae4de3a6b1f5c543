//go:build synctests

package clustertest

// hasSynctestsTag reports whether franz-go was built with locks that let virtual time advance.
const hasSynctestsTag = true
