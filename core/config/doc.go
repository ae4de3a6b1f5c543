// Package config defines, parses and validates broker, topic and group configs. The tables in
// rows*.go give each config's name, type, default, valid range and documentation.
//
// A config has Kafka's name if Kafka has an equivalent. Its value comes from a flag, a BARNABAS_…
// environment variable, a properties file or the default, and records that origin. Names fall into
// three classes:
//
//	supported   a row of the table; an invalid value is rejected
//	ignored     known to Kafka but without effect here; listed together in one warning
//	unknown     rejected with a spelling suggestion; in a file, only a warning unless it is a near miss
//
// A Kafka config that restricts access is never ignored: it takes effect or is rejected. The
// absence of a config weakens no protection of the previous start (kept.go, access_controls.go).
//
// Parsing has two pure steps. Properties and Environment turn text into pairs, and Parse turns
// pairs into Settings. A later pair overrides an earlier one. The package itself reads no files and
// no environment. Settings are immutable; With returns a copy with the dynamic configs from the
// metadata applied.
//
// Each row also lists the values that the simulator chooses from (RandomPairs), so new configs are
// tested under faults automatically.
package config
