// Package proctree starts a program so that it can be signaled and awaited together with its
// descendants. The terminal's Ctrl-C does not reach them.
package proctree
