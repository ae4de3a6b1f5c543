package rest

import (
	"encoding/json"
	"maps"
	"strings"

	"barnabas/net/registry/internal/access"
	"barnabas/net/registry/internal/state"
)

func getConfig(r *request) (any, error) {
	s, err := r.read()
	if err != nil {
		return nil, err
	}
	return s.Config(r.subject, r.flag("defaultToGlobal"))
}

// decodeSetting reads the body of a request that changes a config or a mode.
func (r *request) decodeSetting(target any) error {
	if err := r.caller.Require(access.AlterConfigs, r.subject); err != nil {
		return err
	}
	return r.decode(target)
}

func putConfig(r *request) (any, error) {
	var body map[string]json.RawMessage
	if err := r.decodeSetting(&body); err != nil {
		return nil, err
	}
	change, err := state.ParseConfigUpdate(body)
	if err != nil {
		return nil, err
	}
	// An alias redirects the writes and deletions of other users to its target.
	if err := r.caller.Require(access.AlterConfigs, change.AliasTarget(r.subject)); err != nil {
		return nil, err
	}
	set := maps.Clone(change)
	maps.DeleteFunc(set, func(_ string, value json.RawMessage) bool { return value == nil })
	describe := func(map[string]json.RawMessage) string { return describeConfigUpdate(change) }
	return update(r, access.AlterConfigs, describe, func(s *state.State) (map[string]json.RawMessage, []state.Record, error) {
		records, err := s.SetConfig(r.subject, change)
		return set, records, err
	})
}

func deleteConfig(r *request) (any, error) {
	describe := func(any) string { return "delete the config" }
	return update(r, access.AlterConfigs, describe, func(s *state.State) (any, []state.Record, error) {
		previous, _ := s.Config(r.subject, true) // it fails only without the default
		records, err := s.DeleteConfig(r.subject)
		return previous, records, err
	})
}

type modeBody struct {
	Mode string `json:"mode"`
}

func getMode(r *request) (any, error) {
	s, err := r.read()
	if err != nil {
		return nil, err
	}
	mode, err := s.Mode(r.subject, r.flag("defaultToGlobal"))
	return modeBody{mode}, err
}

func putMode(r *request) (any, error) {
	var body modeBody
	if err := r.decodeSetting(&body); err != nil {
		return nil, err
	}
	if body.Mode = strings.ToUpper(body.Mode); body.Mode == state.ModeImport {
		if err := r.caller.Require(access.AlterConfigs, state.Global); err != nil {
			return nil, err
		}
	}
	describe := func(modeBody) string { return r.withFlag("set mode="+body.Mode, "force") }
	return update(r, access.AlterConfigs, describe, func(s *state.State) (modeBody, []state.Record, error) {
		records, err := s.SetMode(r.subject, body.Mode, r.flag("force"))
		return body, records, err
	})
}

func deleteMode(r *request) (any, error) {
	describe := func(modeBody) string { return r.withFlag("delete the mode", "recursive") }
	return update(r, access.AlterConfigs, describe, func(s *state.State) (modeBody, []state.Record, error) {
		previous, _ := s.Mode(r.subject, true) // it fails only without the default
		records, err := s.DeleteMode(r.subject, r.flag("recursive"))
		return modeBody{previous}, records, err
	})
}
