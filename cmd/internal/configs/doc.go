// Package configs implements "barnabas config", and validates and alters the configs of topics,
// groups and brokers for other commands.
package configs
