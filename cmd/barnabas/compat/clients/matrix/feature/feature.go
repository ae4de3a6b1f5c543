// Package feature is shared by the Go programs of the client matrix, which test a client's features
// in turn and print the outcome of each.
package feature

import (
	"context"
	"fmt"
	"os"
	"time"
)

// Records is the number of records that each codec test sends.
const Records = 100

// Try runs f and prints the feature's outcome: "ok", or the error. After an error, Exit exits with
// code 1.
func Try(name string, f func() error) {
	err := f()
	if err != nil {
		fmt.Printf("%s\tFAILED: %v\n", name, err)
		failed = true
		return
	}
	fmt.Printf("%s\tok\n", name)
}

var failed bool

// Exit ends the program, with code 1 if any feature failed.
func Exit() {
	if failed {
		os.Exit(1)
	}
	os.Exit(0)
}

// Want returns an error unless got equals want.
func Want[T comparable](what string, got, want T) error {
	if got != want {
		return fmt.Errorf("%s: %v, want %v", what, got, want)
	}
	return nil
}

// Value returns the value of record n.
func Value(n int) string { return fmt.Sprintf("value %d, which compresses well, well, well", n) }

// Context returns a context for one request. It is canceled after 30 seconds.
func Context() context.Context {
	ctx, cancel := context.WithCancel(context.Background())
	time.AfterFunc(30*time.Second, cancel)
	return ctx
}
