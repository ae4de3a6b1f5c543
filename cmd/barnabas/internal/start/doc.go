// Package start implements "barnabas start", which runs one broker or a whole cluster in this
// process, and "barnabas config show", which prints the config that start would use.
package start
