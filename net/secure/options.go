package secure

import (
	"crypto/tls"
	"fmt"
	"slices"
	"strings"
)

// options holds the TLS configs other than keys and certificates.
type options struct {
	minVersion, maxVersion uint16
	versions               []uint16 // nil means all from minVersion to maxVersion
	suites                 []uint16 // for TLS 1.2; nil means Go's defaults
	suites13               []uint16 // for TLS 1.3; nil means all
	clientAuth             tls.ClientAuthType
	verifyHostname         bool // a broker's certificate must name the dialed host
}

var versions = map[string]uint16{"TLSv1": tls.VersionTLS10, "TLSv1.1": tls.VersionTLS11, "TLSv1.2": tls.VersionTLS12, "TLSv1.3": tls.VersionTLS13}

func readOptions(s Settings, serves bool) (o options, err error) {
	for _, word := range splitList(s("ssl.enabled.protocols")) {
		v, ok := versions[word]
		if !ok {
			return o, fmt.Errorf("ssl.enabled.protocols contains %q; want TLSv1.2 or TLSv1.3", word)
		}
		if o.minVersion == 0 || v < o.minVersion {
			o.minVersion = v
		}
		o.maxVersion, o.versions = max(o.maxVersion, v), append(o.versions, v)
	}
	if o.minVersion == 0 {
		o.minVersion, o.maxVersion = tls.VersionTLS12, tls.VersionTLS13
	}
	if err = o.readSuites(splitList(s("ssl.cipher.suites")), serves); err != nil {
		return o, err
	}
	switch auth := s("ssl.client.auth"); auth { // the other modes of crypto/tls accept unverified certificates
	case "", "none":
		o.clientAuth = tls.NoClientCert
	case "requested":
		o.clientAuth = tls.VerifyClientCertIfGiven
	case "required":
		o.clientAuth = tls.RequireAndVerifyClientCert
	default:
		return o, fmt.Errorf("ssl.client.auth=%s is not one of none, requested, required", auth)
	}
	o.verifyHostname = !slices.Contains([]string{"", "none"}, strings.ToLower(s("ssl.endpoint.identification.algorithm")))
	return o, nil
}

// readSuites selects the listed suites, and disables a TLS version for which none is listed, as
// Java does. crypto/tls cannot be told which TLS 1.3 suites to use: checkNegotiated enforces those
// afterwards, and a server must allow the suite that it picks by default.
func (o *options) readSuites(names []string, serves bool) error {
	if len(names) == 0 {
		return nil
	}
	for _, suite := range tls.CipherSuites() { // this omits the insecure ones
		switch {
		case !slices.Contains(names, suite.Name):
		case slices.Contains(suite.SupportedVersions, tls.VersionTLS12):
			o.suites = append(o.suites, suite.ID)
		default:
			o.suites13 = append(o.suites13, suite.ID)
		}
	}
	if o.suites == nil {
		o.minVersion = tls.VersionTLS13
	}
	if o.suites13 == nil {
		o.maxVersion = min(o.maxVersion, tls.VersionTLS12)
	}
	switch list := strings.Join(names, ","); {
	case o.minVersion > o.maxVersion:
		return fmt.Errorf("ssl.cipher.suites=%s has no secure suite for ssl.enabled.protocols; "+
			"remove it, or add TLS_AES_128_GCM_SHA256 and TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256", list)
	case serves && o.maxVersion == tls.VersionTLS13 && !slices.Contains(o.suites13, tls.TLS_AES_128_GCM_SHA256):
		return fmt.Errorf("ssl.cipher.suites=%s cannot be enforced for TLS 1.3; "+
			"add TLS_AES_128_GCM_SHA256, or list only TLS 1.2 suites", list)
	}
	return nil
}

// checkNegotiated enforces the restrictions that tls.Config cannot express.
func (o options) checkNegotiated(s tls.ConnectionState) error {
	if o.versions != nil && !slices.Contains(o.versions, s.Version) {
		return fmt.Errorf("%s is not in ssl.enabled.protocols", tls.VersionName(s.Version))
	}
	if s.Version == tls.VersionTLS13 && o.suites13 != nil && !slices.Contains(o.suites13, s.CipherSuite) {
		return fmt.Errorf("%s is not in ssl.cipher.suites", tls.CipherSuiteName(s.CipherSuite))
	}
	return nil
}

func splitList(list string) (all []string) {
	for _, word := range strings.Split(list, ",") {
		if word = strings.TrimSpace(word); word != "" {
			all = append(all, word)
		}
	}
	return all
}

// config returns the configuration common to clients and servers. It uses full-size records from
// the start, because broker responses are large.
func (o options) config() *tls.Config {
	return &tls.Config{
		MinVersion: o.minVersion, MaxVersion: o.maxVersion, CipherSuites: o.suites, VerifyConnection: o.checkNegotiated,
		DynamicRecordSizingDisabled: true,
	}
}
