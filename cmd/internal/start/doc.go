// Package start implements "barnabas start", which runs one broker or a whole cluster in this
// process, "barnabas config show", which prints the config that start would use, and "barnabas
// health", which checks a started broker.
package start
