package api

import (
	"barnabas/core/metadata"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// featureLevels returns the supported and the finalized features. The supported ones include
// features that this broker does not know but that Kafka left in the metadata. Features with a
// minimum level of 0 are omitted unless includeZeroLevels is set, because clients before
// ApiVersions version 4 cannot parse them.
func featureLevels(levels *ordered.Map[string, int16], kraft int16, includeZeroLevels bool) (
	supported []protocol.SupportedFeatureKey, finalized []protocol.FinalizedFeatureKey,
) {
	if kraft > 0 {
		finalized = append(finalized, finalizedFeature(metadata.FeatureKRaft, kraft))
	}
	for _, f := range metadata.Features() {
		if f.Name == metadata.FeatureKRaft {
			f.Max = max(f.Max, kraft)
		}
		if f.Min > 0 || includeZeroLevels {
			supported = append(supported, protocol.SupportedFeatureKey{Name: f.Name, MinVersion: f.Min, MaxVersion: f.Max})
		}
	}
	for name, level := range levels.All {
		if level == 0 {
			continue
		}
		finalized = append(finalized, finalizedFeature(name, level))
		if _, known := metadata.FindFeature(name); !known && includeZeroLevels {
			supported = append(supported, protocol.SupportedFeatureKey{Name: name, MaxVersion: level})
		}
	}
	return supported, finalized
}

func finalizedFeature(name string, level int16) protocol.FinalizedFeatureKey {
	return protocol.FinalizedFeatureKey{Name: name, MaxVersionLevel: level, MinVersionLevel: level}
}

// apiVersions advertises exactly the APIs that this broker implements.
//
// Key 18, versions 0–5 (flexible from 3; the response header stays at version 0). Package wire
// responds to unknown versions (KIP-511).
//
//   - The client's software name and version consist of letters and digits, with hyphens and dots
//     only in between (KIP-511).
//   - Produce is advertised from version 0, although versions 0–2 are rejected. Otherwise
//     librdkafka silently disables compression.
//   - From version 5, a client may name the cluster and the node that it means to reach. If this is
//     another one, REBOOTSTRAP_REQUIRED makes it discard its metadata (KIP-1242).
func (h *Handlers) apiVersions(r *wire.Request, m *protocol.ApiVersionsRequest) {
	if isValidAPIVersions(r, m) && m.ClusterId.Valid && (m.ClusterId.Value != h.options.ClusterID || m.NodeId != h.options.Self) {
		h.reject(r, protocol.ErrRebootstrapRequired)
		return
	}
	RespondAPIVersions(r, m, h.specs.BrokerKeys(), h.image(), h.options.KRaftVersion())
}

// RespondAPIVersions responds to ApiVersions on a listener that serves the given API keys.
func RespondAPIVersions(r *wire.Request, m *protocol.ApiVersionsRequest, keys []int16, image *metadata.Image, kraft int16) {
	response := &protocol.ApiVersionsResponse{}
	response.Default()
	if !isValidAPIVersions(r, m) {
		response.ErrorCode = protocol.ErrInvalidRequest
		r.Respond(response, nil)
		return
	}
	for _, key := range keys {
		api, _ := protocol.APIByKey(key)
		response.ApiKeys = append(response.ApiKeys, protocol.ApiVersion{
			ApiKey: api.Key, MinVersion: api.AdvertisedMin, MaxVersion: api.Max,
		})
	}
	response.FinalizedFeaturesEpoch = int64(image.End)
	response.SupportedFeatures, response.FinalizedFeatures = featureLevels(&image.Features, kraft, r.Header.RequestApiVersion >= 4)
	r.Respond(response, nil)
}

// clientSoftwareSince is the first ApiVersions version that carries the client's software name and
// version.
const clientSoftwareSince = 3

// isValidAPIVersions reports whether the request has a valid client software name and version, and
// either both a cluster ID and a node ID, or neither.
func isValidAPIVersions(r *wire.Request, m *protocol.ApiVersionsRequest) bool {
	return r.Header.RequestApiVersion < clientSoftwareSince ||
		isValidSoftwareName(m.ClientSoftwareName) && isValidSoftwareName(m.ClientSoftwareVersion) && m.ClusterId.Valid == (m.NodeId != -1)
}

// isValidSoftwareName reports whether text is a valid client software name or version. Unlike
// Kafka, it accepts the empty string.
func isValidSoftwareName(text string) bool {
	for i := range len(text) {
		c := text[i]
		isWord := c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9'
		if isEnd := i == 0 || i == len(text)-1; !isWord && (isEnd || c != '-' && c != '.') {
			return false
		}
	}
	return true
}
