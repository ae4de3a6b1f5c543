package main

// An intendedDifference is a row of the table "Differences from Apache Kafka" in docs/PROTOCOL.md,
// which gives the reason. The table's source is cmd/barnabas/testdata/fragments/differences.md.
type intendedDifference struct {
	// name is the first column of the row.
	name string
	// matches reports whether the row explains all that differs in a step.
	matches func(difference) bool
	// diverges is set if the brokers' states differ afterward, so that the sequence must end.
	diverges bool
}

var intendedDifferences = []intendedDifference{}
