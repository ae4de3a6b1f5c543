// Package fuzz holds the fuzz targets that span packages. A target for a single package lives in
// that package, as in core/protocol.
//
// `go test` runs the seed corpus of every target; `go test -fuzz NAME ./fuzz` searches for new
// inputs.
package fuzz
