package secure

import (
	"crypto/hmac"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/sha512"
	"crypto/x509"
	"encoding/asn1"
	"errors"
	"fmt"
	"hash"
	"slices"
)

// This file lists the entries of a PKCS12 store (RFC 7292). Go's PKCS12 libraries decode only fixed
// layouts, and fail as a whole on one entry that they do not expect.

const (
	oidData          = "1.2.840.113549.1.7.1"
	oidEncryptedData = "1.2.840.113549.1.7.6"
	oidKeyBag        = "1.2.840.113549.1.12.10.1.1"
	oidEncryptedKey  = "1.2.840.113549.1.12.10.1.2"
	oidCertBag       = "1.2.840.113549.1.12.10.1.3"
	oidPBMAC1        = "1.2.840.113549.1.5.14"
	oidLocalKeyID    = "1.2.840.113549.1.9.21"
	oidJavaTrusted   = "2.16.840.1.113894.746875.1.1"
)

var macHashes = map[string]func() hash.Hash{
	"1.3.14.3.2.26": sha1.New, "2.16.840.1.101.3.4.2.1": sha256.New, "2.16.840.1.101.3.4.2.2": sha512.New384,
	"2.16.840.1.101.3.4.2.3": sha512.New, "2.16.840.1.101.3.4.2.4": sha256.New224,
}

// typedValue is the shape of both a ContentInfo and a SafeBag.
type typedValue struct {
	Type       asn1.ObjectIdentifier
	Value      asn1.RawValue  `asn1:"tag:0,explicit"`
	Attributes []bagAttribute `asn1:"set,optional"`
}

type bagAttribute struct {
	Type   asn1.ObjectIdentifier
	Values asn1.RawValue
}

func (v *typedValue) has(oid string) bool {
	return slices.ContainsFunc(v.Attributes, func(a bagAttribute) bool { return a.Type.String() == oid })
}

type macData struct {
	Digest struct {
		Algorithm algorithm
		Value     []byte
	}
	Salt       []byte
	Iterations int `asn1:"optional,default:1"`
}

var errCorruptPKCS12 = errors.New("the PKCS12 store is truncated, corrupt, or not in DER; rewrite it with keytool -importkeystore")

// verify checks the integrity of the store's content.
func (m *macData) verify(content []byte, password encodedPassword) (err error) {
	var key []byte
	id := m.Digest.Algorithm.ID
	newHash := macHashes[id.String()]
	switch {
	case id.String() == oidPBMAC1:
		var params struct{ KDF, MAC algorithm }
		if _, err := asn1.Unmarshal(m.Digest.Algorithm.Detail.FullBytes, &params); err != nil {
			return errParameters
		}
		if newHash = hmacHashes[params.MAC.ID.String()]; newHash == nil {
			return errUnsupported(params.MAC.ID)
		}
		if key, err = password.pbkdf2Key(params.KDF, 0); err != nil {
			return err
		}
	case newHash == nil:
		return errUnsupported(id)
	case m.Iterations < 1 || m.Iterations > iterationsMax:
		return errParameters
	default:
		h := newHash()
		key = password.pkcs12Key(h, forMAC, kdfParameters{Salt: m.Salt, Iterations: m.Iterations}, h.Size())
	}
	mac := hmac.New(newHash, key)
	mac.Write(content)
	if !hmac.Equal(mac.Sum(nil), m.Digest.Value) {
		return errWrongPassword
	}
	return nil
}

// pkcs12Bags returns the bags of a store, and the encoding of the password that opened it.
func pkcs12Bags(file []byte, text string) (bags []typedValue, password encodedPassword, err error) {
	var pfx struct {
		Version int
		Content typedValue
		MAC     macData `asn1:"optional"`
	}
	var content []byte
	var safes []typedValue
	if !parses(file, &pfx) || !parses(pfx.Content.Value.Bytes, &content) || !parses(content, &safes) {
		return nil, password, errCorruptPKCS12
	}
	password = encodePassword(text)
	if pfx.MAC.Digest.Algorithm.ID != nil {
		err := pfx.MAC.verify(content, password)
		switch {
		case err != nil && text != "":
			return nil, password, err
		case err != nil && pfx.MAC.verify(content, encodedPassword{}) == nil: // an empty password without a terminator
			password = encodedPassword{}
		} // Java, too, skips the integrity check if no password is set
	}
	for _, safe := range safes {
		plain, err := openSafe(safe, password)
		if err != nil {
			return nil, password, err
		}
		var more []typedValue
		if !parses(plain, &more) {
			return nil, password, errCorruptPKCS12
		}
		bags = append(bags, more...)
	}
	return bags, password, nil
}

func openSafe(safe typedValue, password encodedPassword) (plain []byte, err error) {
	var encrypted struct {
		Version int
		Content struct {
			Type   asn1.ObjectIdentifier
			Scheme algorithm
			Data   []byte `asn1:"tag:0,optional"`
		}
	}
	switch {
	case safe.Type.String() == oidData && parses(safe.Value.Bytes, &plain):
		return plain, nil
	case safe.Type.String() == oidEncryptedData && parses(safe.Value.Bytes, &encrypted):
		return password.decrypt(encrypted.Content.Scheme, encrypted.Content.Data)
	}
	return nil, errCorruptPKCS12
}

func parses(der []byte, into any) bool {
	_, err := asn1.Unmarshal(der, into)
	return err == nil
}

// readPKCS12 lists the keys and certificates of a store. As in Java, the trusted certificates are
// those imported as such and the certificate of each key, but not the rest of a key's chain.
func (s store) readPKCS12() (e entries, err error) {
	bags, password, err := pkcs12Bags(s.bytes, s.password)
	if err != nil {
		return e, err
	}
	for i, bag := range bags {
		name := fmt.Sprintf("entry %d", i+1)
		switch bag.Type.String() {
		case oidKeyBag:
			e.keys = append(e.keys, keyEntry{name: name, open: func() (any, error) { return x509.ParsePKCS8PrivateKey(bag.Value.Bytes) }})
		case oidEncryptedKey:
			e.keys = append(e.keys, keyEntry{name: name, open: func() (any, error) {
				key, err := decryptKey(bag.Value.Bytes, password)
				if err != nil && s.keyPassword != s.password {
					return decryptKey(bag.Value.Bytes, encodePassword(s.keyPassword))
				}
				return key, err
			}})
		case oidCertBag:
			var certificate struct {
				Type asn1.ObjectIdentifier
				DER  []byte `asn1:"tag:0,explicit"`
			}
			_ = parses(bag.Value.Bytes, &certificate) // a malformed bag is reported when its certificate is parsed
			e.certificates = append(e.certificates, certificateEntry{
				name: name, der: certificate.DER, isTrusted: bag.has(oidJavaTrusted) || bag.has(oidLocalKeyID),
			})
		}
	}
	return e, nil
}
