package clustertest

import "time"

// LookOften shortens the watchdog's interval for tests.
func LookOften() { watchdogInterval = 500 * time.Millisecond }
