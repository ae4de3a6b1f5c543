//go:build !synctests

package clustertest

// hasSynctestsTag says that franz-go has locks that let virtual time go on.
const hasSynctestsTag = false
