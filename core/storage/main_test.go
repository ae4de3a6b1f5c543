package storage

import (
	"flag"
	"os"
	"testing"
)

// TestMain raises rapid's default of 100 checks, because these test cases are small.
func TestMain(m *testing.M) {
	flag.Parse()
	if f := flag.Lookup("rapid.checks"); f.Value.String() == f.DefValue {
		_ = f.Value.Set("250")
	}
	os.Exit(m.Run())
}
