package protocol

// API describes an API key and the versions that this package encodes and decodes, which are those
// of Kafka 4.4.
type API struct {
	Key      int16
	Name     string
	Min, Max int16
	Flexible int16 // the first version with compact lengths and tagged fields, or -1
	// AdvertisedMin is the minimum version in ApiVersions responses. It differs from Min only for
	// Produce, because librdkafka silently disables compression unless version 0 is advertised.
	// Versions below Min are still rejected.
	AdvertisedMin int16
}

// APIs iterates over all APIs by ascending key.
func APIs(yield func(API) bool) {
	for key := range int16(maxKey + 1) {
		if api, ok := APIByKey(key); ok && !yield(api) {
			return
		}
	}
}

// Has reports whether the version is supported.
func (a API) Has(version int16) bool { return a.Min <= version && version <= a.Max }

func (a API) flexible(version int16) bool { return a.Flexible >= 0 && version >= a.Flexible }

// RequestHeaderVersion returns the [RequestHeader] version for a request version.
func (a API) RequestHeaderVersion(version int16) int16 {
	if a.flexible(version) {
		return 2
	}
	return 1
}

// ResponseHeaderVersion returns the [ResponseHeader] version for a response version. It is always 0
// for ApiVersions, whose client does not know the broker's versions yet.
func (a API) ResponseHeaderVersion(version int16) int16 {
	if a.flexible(version) && a.Key != KeyApiVersions {
		return 1
	}
	return 0
}
