// Package clitest runs commands in-process for tests and captures their output.
package clitest
