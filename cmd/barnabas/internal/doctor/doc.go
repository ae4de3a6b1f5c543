// Package doctor implements the offline inspection commands, "barnabas doctor" and "barnabas
// dump-log". Neither writes to the data directory: doctor runs recovery on an in-memory overlay of
// it.
package doctor
