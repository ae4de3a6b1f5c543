package controller

import (
	"errors"
	"strconv"
	"strings"
	"testing"

	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/security"
)

func TestCreateTokenLimits(t *testing.T) {
	settings, _, err := config.Parse([]config.Pair{{Name: "delegation.token.secret.key", Value: "key"}})
	if err != nil {
		t.Fatal(err)
	}
	const fits = maxTokenPrincipalBytes - len("User:a"+"User:a"+"User:")
	for _, c := range []struct {
		metadataVersion int16
		renewerBytes    int
		want            error
	}{
		{14, fits, nil},
		{14, fits + 1, protocol.ErrInvalidRequest},
		{13, 1, protocol.ErrUnsupportedVersion},
	} {
		controller := New(env.Random{}, Options{Config: settings})
		controller.image.Features.Set(metadata.FeatureMetadata, c.metadataVersion)
		m := &protocol.CreateDelegationTokenRequest{
			Renewers: []protocol.CreatableRenewers{{PrincipalType: "User", PrincipalName: strings.Repeat("r", c.renewerBytes)}},
		}
		if _, err := controller.CreateToken(m, "id", security.User("a"), security.User("a"), 0); !errors.Is(err, c.want) {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}

// Each HMAC allocates, so the allocations of a lookup count the tokens that it visits.
func TestTokenLookupIsIndexed(t *testing.T) {
	settings, _, err := config.Parse([]config.Pair{{Name: "delegation.token.secret.key", Value: "key"}})
	if err != nil {
		t.Fatal(err)
	}
	c := New(env.Random{}, Options{Config: settings})
	c.image.Features.Set(metadata.FeatureMetadata, tokenMetadataVersion)
	apply := func(r protocol.Record) {
		if err := c.image.Apply(r, 0); err != nil {
			t.Fatal(err)
		}
	}
	for _, count := range []int{100, 1000} {
		for i := range count {
			apply(versioned(0, &protocol.DelegationTokenRecord{TokenId: strconv.Itoa(i), ExpirationTimestamp: int64(count)}))
		}
		id := strconv.Itoa(count - 1)
		secret := security.TokenHMAC("key", id)
		if token, err := c.findToken(secret); err != nil || token.TokenId != id || token.ExpirationTimestamp != int64(count) {
			t.Fatalf("token %s: got %+v, %v", id, token, err)
		}
		apply(removeToken(id))
		allocations := testing.AllocsPerRun(1, func() { _, err = c.findToken(secret) })
		if !errors.Is(err, protocol.ErrDelegationTokenNotFound) || allocations > 10 {
			t.Errorf("a removed token among %d: got %v after %v allocations", count, err, allocations)
		}
	}
}
