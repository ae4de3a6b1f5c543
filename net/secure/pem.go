package secure

import (
	"crypto/x509"
	"encoding/asn1"
	"encoding/base64"
	"errors"
	"fmt"
	"regexp"
	"strings"
)

const certificateBlock = "CERTIFICATE"

// pemBlocks also matches PEM on a single line, as in a properties file, which encoding/pem does not
// read.
var pemBlocks = regexp.MustCompile(`(?s)-----BEGIN ([A-Z0-9 ]+)-----(.*?)-----(END [A-Z0-9 ]+-----)`)

var errLegacyEncryption = errors.New("the private key is encrypted in OpenSSL's legacy format (DEK-Info); " +
	"convert it with openssl pkcs8 -topk8 -in KEY -out KEY.new")

// readPEM lists the keys and certificates in a text.
func readPEM(text, keyPassword string) (e entries, err error) {
	blocks := pemBlocks.FindAllStringSubmatch(strings.ReplaceAll(text, `\n`, "\n"), -1)
	if len(blocks) == 0 {
		return e, errors.New("it has no complete PEM block: the END line is missing")
	}
	for i, block := range blocks {
		kind, body := block[1], block[2]
		name := fmt.Sprintf("block %d", i+1)
		der, err := base64.StdEncoding.DecodeString(strings.Join(strings.Fields(body), ""))
		switch {
		case strings.HasSuffix(kind, "PRIVATE KEY"):
			e.keys = append(e.keys, keyEntry{name: name, open: func() (any, error) {
				switch {
				case strings.Contains(body, "DEK-Info"):
					return nil, errLegacyEncryption
				case err != nil:
					return nil, errors.New("the private key is not valid base64")
				case kind == "ENCRYPTED PRIVATE KEY":
					return decryptKey(der, encodePassword(keyPassword))
				}
				return parseKey(kind, der)
			}})
		case kind == "EC PARAMETERS" || kind == "DH PARAMETERS":
		case kind != certificateBlock && kind != "X509 CERTIFICATE" && kind != "TRUSTED CERTIFICATE":
			e.skipped = append(e.skipped, fmt.Sprintf("%s: %s is neither a private key nor a certificate", name, kind))
		case err != nil:
			e.skipped = append(e.skipped, name+": the certificate is not valid base64")
		default:
			c := certificateEntry{name: name, der: der, isTrusted: true}
			if kind == "TRUSTED CERTIFICATE" {
				if c.der, c.isTrusted = cutTrustSettings(der); !c.isTrusted {
					e.skipped = append(e.skipped, name+": OpenSSL's trust settings reject the certificate for some uses")
				}
			}
			e.certificates = append(e.certificates, c)
		}
	}
	e.isSingleChain = len(e.keys) == 1
	return e, nil
}

// cutTrustSettings removes the trust settings that OpenSSL appends to a certificate.
func cutTrustSettings(der []byte) (certificate []byte, isTrusted bool) {
	var first asn1.RawValue
	rest, err := asn1.Unmarshal(der, &first)
	if err != nil {
		return der, true // reported when the certificate is parsed
	}
	var settings struct {
		Trusted  []asn1.ObjectIdentifier `asn1:"optional"`
		Rejected []asn1.ObjectIdentifier `asn1:"optional,tag:0"`
	}
	return first.FullBytes, len(rest) == 0 || parses(rest, &settings) && len(settings.Rejected) == 0
}

func parseKey(kind string, der []byte) (any, error) {
	if key, err := x509.ParsePKCS8PrivateKey(der); err == nil {
		return key, nil
	}
	if key, err := x509.ParsePKCS1PrivateKey(der); err == nil {
		return key, nil
	}
	if key, err := x509.ParseECPrivateKey(der); err == nil {
		return key, nil
	}
	return nil, fmt.Errorf("the %s is corrupt, or is not an RSA, ECDSA or Ed25519 key in PKCS#8, PKCS#1 or SEC 1", kind)
}
