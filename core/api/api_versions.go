package api

import (
	"barnabas/core/metadata"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// featureLevels returns those that are known here or that Kafka has left in the metadata, and the levels that the cluster has. Clients before
// version 4 do not understand a feature that may have level 0.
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

// apiVersions says what works here, and nothing else.
//
// Key 18, versions 0–4 (flexible from 3; the response header stays at version 0). A request of an unknown version is
// answered by the connection room (KIP-511).
//
//   - A client that names its software does so with letters, digits, and hyphens and dots between them (KIP-511).
//   - Produce is advertised from version 0, though 0–2 are refused: librdkafka silently stops compressing otherwise.
func (h *Handlers) apiVersions(r *wire.Request, m *protocol.ApiVersionsRequest) {
	RespondAPIVersions(r, m, h.specs.BrokerKeys(), h.image(), h.options.KRaftVersion())
}

// RespondAPIVersions answers ApiVersions at a listener that serves the requests with these keys.
func RespondAPIVersions(r *wire.Request, m *protocol.ApiVersionsRequest, keys []int16, image *metadata.Image, kraft int16) {
	response := &protocol.ApiVersionsResponse{}
	response.Default()
	if r.Header.RequestApiVersion >= clientSoftwareSince && !(isValidSoftwareName(m.ClientSoftwareName) && isValidSoftwareName(m.ClientSoftwareVersion)) {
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

// clientSoftwareSince is the version of ApiVersions from which on clients say which software they are.
const clientSoftwareSince = 3

// isValidSoftwareName says whether a text may be the name or the version of a client's software. Unlike in Kafka a client may also say nothing.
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
