package api

import (
	"fmt"
	"slices"

	"barnabas/core/controller"
	"barnabas/core/event"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// updateFeatures forwards the request to the controller. Forwarding uses the latest version, which
// has neither AllowDowngrade nor per-feature results, so both are translated here.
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

// decideUpdateFeatures changes the cluster's finalized feature levels.
//
// Key 57, versions 0–2 (flexible).
//
//   - The updates are atomic. The error message covers each feature that failed.
//   - A level is rejected if a registered broker does not support it. A higher metadata.version
//     also needs every dedicated controller to confirm its support.
//   - Lowering a level requires a downgrade update type. metadata.version can be lowered only to a
//     level with the same record formats.
//   - A kraft.version update is executed by the quorum, before all others.
func decideUpdateFeatures(s ActiveController, m *protocol.UpdateFeaturesRequest, done func(*protocol.UpdateFeaturesResponse)) {
	image := s.Controller().Image()
	i := slices.IndexFunc(m.FeatureUpdates, func(u protocol.FeatureUpdateKey) bool { return u.Feature == metadata.FeatureMetadata })
	if i < 0 || !isRaisedWithinRange(image, &m.FeatureUpdates[i]) {
		commitFeatures(s, m, done)
		return
	}
	var unregistered []int32 // the metadata does not have their feature ranges
	for _, v := range s.Quorum().Controllers() {
		if v.ID != s.Quorum().Leader() && image.Brokers.At(v.ID) == nil {
			unregistered = append(unregistered, v.ID)
		}
	}
	u := m.FeatureUpdates[i]
	s.Quorum().CheckVoterSupport(unregistered, u.Feature, u.MaxVersionLevel, func(err error) {
		switch {
		case !s.Quorum().IsLeader():
			done(rejectUpdateFeatures(m, protocol.ErrNotController))
		case err != nil:
			done(rejectUpdateFeatures(m, fmt.Errorf("%w: cannot set %s to %d: %v", protocol.ErrInvalidUpdateVersion, u.Feature, u.MaxVersionLevel, err)))
		default:
			commitFeatures(s, m, done)
		}
	})
}

// isRaisedWithinRange reports whether an update raises a feature to a level that this node supports.
func isRaisedWithinRange(image *metadata.Image, u *protocol.FeatureUpdateKey) bool {
	return u.MaxVersionLevel > image.Features.At(u.Feature) && metadata.CheckFeatureLevel(u.Feature, u.MaxVersionLevel) == nil
}

// commitFeatures validates the updates against the metadata, and commits them.
func commitFeatures(s ActiveController, m *protocol.UpdateFeaturesRequest, done func(*protocol.UpdateFeaturesResponse)) {
	records, raise, response := s.Controller().UpdateFeatures(m, controller.KRaft{Level: s.Quorum().KRaftVersion(), Check: s.Quorum().CheckKRaftVersion})
	finish := respondOnCommit(m, response, rejectUpdateFeatures, done)
	logAndFinish := func(err error) {
		if err == nil && response.ErrorCode == protocol.ErrNone && !m.ValidateOnly {
			log := event.NewBatch(s.Env().Log)
			for _, u := range m.FeatureUpdates {
				event.ControllerFeatureSet.Logf(log, "feature %s set to %d", u.Feature, u.MaxVersionLevel)
			}
			log.End()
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

// adaptUpdateFeatures drops the per-feature results, which version 2 and later lack.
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
