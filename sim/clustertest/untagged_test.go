//go:build !synctests

package clustertest_test

import "testing"

func TestExploreNamesTheTag(t *testing.T) {
	assertContains(t, runFailingTest(t, "TestOnPurposeFails"), "go test -tags synctests")
}
