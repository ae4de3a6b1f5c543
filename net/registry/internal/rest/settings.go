package rest

import (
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
func (r *request) decodeSetting(target any, unsupported ...string) error {
	if err := r.caller.Require(access.AlterConfigs, r.subject); err != nil {
		return err
	}
	if r.subject != state.Global {
		if err := state.CheckSubject(r.subject); err != nil {
			return err
		}
	}
	return r.decodeSupported(target, unsupported...)
}

func putConfig(r *request) (any, error) {
	var body struct {
		Level     string `json:"compatibility,omitempty"`
		Normalize *bool  `json:"normalize,omitempty"`
	}
	if err := r.decodeSetting(&body, state.UnsupportedConfigs...); err != nil {
		return nil, err
	}
	body.Level = strings.ToUpper(body.Level)
	return update(r, access.AlterConfigs, func(s *state.State) (any, []state.Record, error) {
		records, err := s.SetConfig(r.subject, body.Level, body.Normalize)
		return body, records, err
	})
}

func deleteConfig(r *request) (any, error) {
	return update(r, access.AlterConfigs, func(s *state.State) (any, []state.Record, error) {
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
	return update(r, access.AlterConfigs, func(s *state.State) (modeBody, []state.Record, error) {
		records, err := s.SetMode(r.subject, body.Mode, r.flag("force"))
		return body, records, err
	})
}

func deleteMode(r *request) (any, error) {
	return update(r, access.AlterConfigs, func(s *state.State) (modeBody, []state.Record, error) {
		previous, _ := s.Mode(r.subject, true) // it fails only without the default
		records, err := s.DeleteMode(r.subject)
		return modeBody{previous}, records, err
	})
}
