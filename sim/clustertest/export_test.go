package clustertest

import "time"

// LookOften has tests wait less for what the lookout says.
func LookOften() { watchdogInterval = 500 * time.Millisecond }
