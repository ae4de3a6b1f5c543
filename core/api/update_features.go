package api

import (
	"fmt"

	"barnabas/core/controller"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// updateFeatures asks the controller. Another node is asked in the newest version, which has neither AllowDowngrade nor rows in its answer.
func (h *Handlers) updateFeatures(r *wire.Request, m *protocol.UpdateFeaturesRequest) {
	const safeDowngrade = 2
	for i := range m.FeatureUpdates {
		if u := &m.FeatureUpdates[i]; u.AllowDowngrade {
			u.AllowDowngrade, u.UpgradeType = false, safeDowngrade
		}
	}
	h.controller.Forward(r, m, func(a protocol.Message) {
		if response := a.(*protocol.UpdateFeaturesResponse); response.ErrorCode == protocol.ErrNone {
			response.Results = mapSlice(m.FeatureUpdates, func(u *protocol.FeatureUpdateKey) protocol.UpdatableFeatureResult {
				return protocol.UpdatableFeatureResult{Feature: u.Feature}
			})
		}
		h.specs.Of(m).Respond(r, a)
	})
}

// decideUpdateFeatures changes what the whole cluster does or does not do.
//
// Key 57, versions 0–2 (flexible).
//
//   - All that is asked happens, or nothing. The error says what is wrong with each feature.
//   - A level is refused while a registered broker does not know it.
//   - Only with a downgrade does a level fall. That of metadata.version falls only as far as its records are the same.
//   - kraft.version is carried out by the quorum, before all others.
func decideUpdateFeatures(s ActiveController, m *protocol.UpdateFeaturesRequest, done func(*protocol.UpdateFeaturesResponse)) {
	records, raise, response := s.Controller().UpdateFeatures(m, controller.KRaft{Level: s.Quorum().KRaftVersion(), Check: s.Quorum().CheckKRaftVersion})
	finish := respondOnCommit(m, response, rejectUpdateFeatures, done)
	logAndFinish := func(err error) {
		if err == nil && response.ErrorCode == protocol.ErrNone && !m.ValidateOnly {
			var lines []string
			for _, u := range m.FeatureUpdates {
				lines = append(lines, fmt.Sprintf("the cluster has %s=%d now", u.Feature, u.MaxVersionLevel))
			}
			s.LogChanges(lines)
		}
		finish(err)
	}
	if raise == 0 {
		s.Commit(records, logAndFinish)
		return
	}
	s.Quorum().RaiseKRaftVersion(raise, func(err error) {
		if err != nil || len(records) == 0 {
			logAndFinish(err)
			return
		}
		s.Commit(records, logAndFinish)
	})
}

func rejectUpdateFeatures(_ *protocol.UpdateFeaturesRequest, err error) *protocol.UpdateFeaturesResponse {
	response := protocol.NewUpdateFeaturesResponse()
	response.ErrorCode, response.ErrorMessage = errorCode(err)
	return response
}

// adaptUpdateFeatures: from version 2 on there are no rows.
func adaptUpdateFeatures(version int16, response *protocol.UpdateFeaturesResponse) {
	if version >= 2 {
		response.Results = nil
	}
}

func updateFeaturesApplied(image *metadata.Image, m *protocol.UpdateFeaturesRequest, response *protocol.UpdateFeaturesResponse) bool {
	for _, u := range m.FeatureUpdates {
		if response.ErrorCode == protocol.ErrNone && !m.ValidateOnly && u.Feature != metadata.FeatureKRaft &&
			image.Features.At(u.Feature) != u.MaxVersionLevel {
			return false
		}
	}
	return true
}
