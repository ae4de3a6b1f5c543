package serde

import (
	"encoding/hex"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/sr"

	"barnabas/net/brokertest"
)

func TestContexts(t *testing.T) {
	url := brokertest.Start(t).SchemaRegistry()
	c := newClient(t, Config{URL: url})
	register := func(subject, name, field, fieldType, reference string) sr.SubjectSchema {
		t.Helper()
		schema := sr.Schema{Schema: fmt.Sprintf(`{"type":"record","name":%q,"fields":[{"name":%q,"type":%q}]}`, name, field, fieldType)}
		if reference != "" {
			schema.References = []sr.SchemaReference{{Name: fieldType, Subject: reference, Version: 1}}
		}
		var created sr.SubjectSchema
		if err := c.registry.Do(t.Context(), http.MethodPost, "/subjects/"+subject+"/versions", schema, &created); err != nil {
			t.Fatal(err)
		}
		return created
	}
	// The contexts differ only in their innermost schema, so the others share their ids and GUIDs.
	for prefix, field := range map[string]string{"": "plain", ":.dev:": "dev"} {
		register(prefix+"inner", "Inner", field, "int", "")
		register(prefix+"middle", "Middle", "m", "Inner", "inner")
	}
	plain := register("a-value", "Outer", "o", "Middle", "middle")
	dev := register(":.dev:b-value", "Outer", "o", "Middle", "middle")
	intoDefault := register(":.dev:c-value", "Outer", "o", "Middle", ":.:middle")
	intoDev := register("d-value", "Outer", "o", "Middle", ":.dev:middle")
	alias := map[string]string{"alias": ":.dev:b-value"}
	if err := c.registry.Do(t.Context(), http.MethodPut, "/config/alias-value", alias, nil); err != nil {
		t.Fatal(err)
	}
	inDev := newClient(t, Config{URL: url + "/contexts/.dev"})
	for i, tc := range []struct {
		client         *Client
		subject, field string
		schema         sr.SubjectSchema
	}{
		{c, "a-value", "plain", plain},
		{c, "b-value", "dev", dev},
		{c, "c-value", "plain", intoDefault},
		{c, "d-value", "dev", intoDev},
		{c, "alias-value", "dev", dev},
		{c, "unknown-value", "plain", plain},
		{inDev, "b-value", "dev", dev},
		{inDev, "c-value", "plain", intoDefault},
		{inDev, "unknown-value", "dev", dev},
	} {
		document := `{"o":{"m":{"` + tc.field + `":1}}}`
		byID := []byte{magicID, 0, 0, 0, byte(tc.schema.ID)}
		byGUID, _ := hex.DecodeString("01" + strings.ReplaceAll(tc.schema.GUID, "-", ""))
		for _, header := range [][]byte{byID, byGUID} {
			got, err := tc.client.Decode(t.Context(), []byte{2}, header, DecodeOptions{Subject: tc.subject})
			if string(got.JSON) != document {
				t.Errorf("case %d, header %x: got %s and error %v, want %s", i, header, got.JSON, err, document)
			}
		}
		selectors := []Selector{{ID: tc.schema.ID, Subject: tc.subject}}
		if tc.subject != "unknown-value" {
			selectors = append(selectors, Selector{Subject: tc.subject})
		}
		for _, sel := range selectors {
			e, err := tc.client.Encoder(t.Context(), sel)
			if err != nil {
				t.Fatal(err)
			}
			if got, err := e.Encode([]byte(document)); string(got) != string(byID)+"\x02" {
				t.Errorf("case %d, %+v: got %x and error %v", i, sel, got, err)
			}
		}
	}
}

// Another registry may reject the subject, and the question of a schema's context with it.
func TestRejectedSubject(t *testing.T) {
	for _, tc := range []struct {
		status    int
		message   string
		isDecoded bool
	}{
		{http.StatusNotFound, "Schema 2 not found", true},
		{http.StatusBadRequest, "unknown parameter", true},
		{http.StatusForbidden, "User is denied operation Read on Subject: t-value", true},
		{http.StatusForbidden, "User is denied operation Describe on the subjects of schema 2", false},
		{http.StatusTooManyRequests, "", false},
		{http.StatusInternalServerError, "", false},
	} {
		registry := newFakeRegistry()
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Query().Has("subject") || strings.HasSuffix(r.URL.Path, "/subjects") {
				http.Error(w, fmt.Sprintf(`{"error_code":%d,"message":%q}`, tc.status, tc.message), tc.status)
				return
			}
			registry.ServeHTTP(w, r)
		}))
		t.Cleanup(server.Close)
		c := newClient(t, Config{URL: server.URL})
		_, err := c.Decode(t.Context(), []byte("\x00\x00\x00\x00\x02\x00"), nil, DecodeOptions{Subject: "t-value"})
		if (err == nil) != tc.isDecoded {
			t.Errorf("%+v: got error %v", tc, err)
		}
	}
}
