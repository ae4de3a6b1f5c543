package controller

import (
	"errors"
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
