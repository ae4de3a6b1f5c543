// Package blackbox has the tests of package replica that import package core. Beside the internal
// tests, they would make `go test` compile core and core/api again.
package blackbox
