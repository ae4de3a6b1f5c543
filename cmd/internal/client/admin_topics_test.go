package client

import (
	"slices"
	"testing"
)

// Listing the groups asks for __consumer_offsets, which does not exist before the first group does.
func TestListingOfAllTopicsOmitsOneThatWasOnlyAskedFor(t *testing.T) {
	s, _ := openWithTopic(t, 1)
	for range 2 {
		topics, err := s.Admin.ListTopics(s.Ctx)
		if err != nil || !slices.Equal(topics.Names(), []string{"wide"}) {
			t.Fatalf("topics: got %v and error %v, want only wide", topics.Names(), err)
		}
		if _, err := s.Admin.ListGroups(s.Ctx); err != nil {
			t.Fatal(err)
		}
	}
}
