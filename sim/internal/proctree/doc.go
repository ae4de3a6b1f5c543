// Package proctree starts a program so that it can be signaled together with its children. The
// terminal's Ctrl-C does not reach them.
package proctree
