package secure

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/des"
	"crypto/md5"
	"crypto/pbkdf2"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/sha512"
	"crypto/x509"
	"encoding/asn1"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"unicode/utf16"
)

// This file implements password-based decryption for PKCS#8 keys and PKCS12 stores: PBES2 and PBES1
// of RFC 8018, and the schemes of RFC 7292. The standard library has none of them.

type algorithm struct {
	ID     asn1.ObjectIdentifier
	Detail asn1.RawValue `asn1:"optional"`
}

// kdfParameters holds the parameters of PBKDF2. The older schemes have only the first two.
type kdfParameters struct {
	Salt       []byte
	Iterations int
	KeyBytes   int       `asn1:"optional"`
	Hash       algorithm `asn1:"optional"`
}

type blockCipher struct {
	keyBytes int
	create   func(key []byte) (cipher.Block, error)
}

var (
	hmacHashes = map[string]func() hash.Hash{
		"": sha1.New, "1.2.840.113549.2.7": sha1.New, "1.2.840.113549.2.8": sha256.New224, "1.2.840.113549.2.9": sha256.New,
		"1.2.840.113549.2.10": sha512.New384, "1.2.840.113549.2.11": sha512.New,
	}
	pbes2Ciphers = map[string]blockCipher{
		"2.16.840.1.101.3.4.1.2": {16, aes.NewCipher}, "2.16.840.1.101.3.4.1.22": {24, aes.NewCipher},
		"2.16.840.1.101.3.4.1.42": {32, aes.NewCipher}, "1.2.840.113549.3.7": {24, des.NewTripleDESCipher},
	}
	pkcs12Ciphers = map[string]blockCipher{
		"1.2.840.113549.1.12.1.3": {24, des.NewTripleDESCipher},
		"1.2.840.113549.1.12.1.5": {16, newRC2}, "1.2.840.113549.1.12.1.6": {5, newRC2},
	}
)

const (
	oidPBEWithMD5AndDES = "1.2.840.113549.1.5.3"
	oidPBKDF2           = "1.2.840.113549.1.5.12"
	oidPBES2            = "1.2.840.113549.1.5.13"
	// iterationsMax keeps a start from taking minutes.
	iterationsMax = 10_000_000
)

var (
	errWrongPassword = errors.New("the password is wrong")
	errParameters    = errors.New("the encryption parameters are malformed or out of range")
)

func errUnsupported(id asn1.ObjectIdentifier) error {
	return fmt.Errorf("algorithm %v is not supported; encrypt with AES (openssl pkcs8 -topk8, or keytool -importkeystore)", id)
}

// encodedPassword is a password in the two encodings that the schemes use.
type encodedPassword struct {
	text string
	bmp  []byte // UTF-16BE with a terminator
}

func encodePassword(password string) encodedPassword {
	s := encodedPassword{text: password}
	for _, unit := range utf16.Encode([]rune(password + "\x00")) {
		s.bmp = binary.BigEndian.AppendUint16(s.bmp, unit)
	}
	return s
}

func parseKDFParameters(a algorithm) (d kdfParameters, err error) {
	if _, err := asn1.Unmarshal(a.Detail.FullBytes, &d); err != nil || d.Iterations < 1 || d.Iterations > iterationsMax {
		return d, errParameters
	}
	return d, nil
}

// pbkdf2Key derives a key of the given size, or of the size in the parameters if that is 0.
func (s encodedPassword) pbkdf2Key(kdf algorithm, size int) ([]byte, error) {
	if kdf.ID.String() != oidPBKDF2 {
		return nil, errUnsupported(kdf.ID)
	}
	d, err := parseKDFParameters(kdf)
	if size == 0 {
		size = d.KeyBytes
	}
	if err != nil || size < 16 || size > sha512.BlockSize {
		return nil, errParameters
	}
	newHash, ok := hmacHashes[d.Hash.ID.String()]
	if !ok {
		return nil, errUnsupported(d.Hash.ID)
	}
	return pbkdf2.Key(newHash, s.text, d.Salt, d.Iterations, size)
}

// The purposes for which PKCS12 derives bytes from a password.
const (
	forKey byte = iota + 1
	forIV
	forMAC
)

// pkcs12Key is the key derivation of RFC 7292, appendix B.2.
func (s encodedPassword) pkcs12Key(h hash.Hash, purpose byte, d kdfParameters, size int) (key []byte) {
	block := h.BlockSize()
	fill := func(p []byte) []byte {
		n := (len(p) + block - 1) / block * block
		return bytes.Repeat(p, n/max(len(p), 1)+1)[:n]
	}
	input := append(fill(d.Salt), fill(s.bmp)...)
	for len(key) < size {
		sum := append(bytes.Repeat([]byte{purpose}, block), input...)
		for range d.Iterations {
			h.Reset()
			h.Write(sum)
			sum = h.Sum(sum[:0])
		}
		key = append(key, sum...)
		addend := fill(sum)
		for start := 0; start < len(input); start += block {
			carry := 1
			for i := block - 1; i >= 0; i-- {
				carry += int(input[start+i]) + int(addend[i])
				input[start+i], carry = byte(carry), carry>>8
			}
		}
	}
	return key[:size]
}

// cipherFor returns the cipher and the IV of a password-based scheme.
func (s encodedPassword) cipherFor(scheme algorithm) (block cipher.Block, iv []byte, err error) {
	if scheme.ID.String() == oidPBES2 {
		var params struct{ KDF, Cipher algorithm }
		if _, err := asn1.Unmarshal(scheme.Detail.FullBytes, &params); err != nil {
			return nil, nil, errParameters
		}
		c, ok := pbes2Ciphers[params.Cipher.ID.String()]
		if _, err := asn1.Unmarshal(params.Cipher.Detail.FullBytes, &iv); err != nil || !ok {
			return nil, nil, errUnsupported(params.Cipher.ID)
		}
		key, err := s.pbkdf2Key(params.KDF, c.keyBytes)
		if err != nil {
			return nil, nil, err
		}
		block, err = c.create(key)
		return block, iv, err
	}
	c, isPKCS12 := pkcs12Ciphers[scheme.ID.String()]
	if !isPKCS12 && scheme.ID.String() != oidPBEWithMD5AndDES {
		return nil, nil, errUnsupported(scheme.ID)
	}
	d, err := parseKDFParameters(scheme)
	if err != nil {
		return nil, nil, err
	}
	if isPKCS12 {
		block, err = c.create(s.pkcs12Key(sha1.New(), forKey, d, c.keyBytes))
		return block, s.pkcs12Key(sha1.New(), forIV, d, des.BlockSize), err
	}
	sum := md5.Sum(append([]byte(s.text), d.Salt...))
	for range d.Iterations - 1 {
		sum = md5.Sum(sum[:])
	}
	block, err = des.NewCipher(sum[:8])
	return block, sum[8:], err
}

// decrypt returns the ASN.1 value in the ciphertext. Only the padding and the framing of that value
// reveal a wrong password.
func (s encodedPassword) decrypt(scheme algorithm, ciphertext []byte) ([]byte, error) {
	block, iv, err := s.cipherFor(scheme)
	if err != nil {
		return nil, err
	}
	if len(iv) != block.BlockSize() || len(ciphertext) == 0 || len(ciphertext)%len(iv) != 0 {
		return nil, errParameters
	}
	plain := make([]byte, len(ciphertext))
	cipher.NewCBCDecrypter(block, iv).CryptBlocks(plain, ciphertext)
	var value asn1.RawValue
	padding, err := asn1.Unmarshal(plain, &value)
	if err != nil || len(padding) == 0 || !bytes.Equal(padding, bytes.Repeat([]byte{byte(len(padding))}, len(padding))) {
		return nil, errWrongPassword
	}
	return value.FullBytes, nil
}

// decryptKey parses an encrypted PKCS#8 private key.
func decryptKey(der []byte, password encodedPassword) (any, error) {
	var encrypted struct {
		Scheme algorithm
		Data   []byte
	}
	if _, err := asn1.Unmarshal(der, &encrypted); err != nil {
		return nil, errors.New("the encrypted private key is corrupt")
	}
	plain, err := password.decrypt(encrypted.Scheme, encrypted.Data)
	switch {
	case errors.Is(err, errWrongPassword) && password.text == "":
		return nil, errors.New("the private key is encrypted, and ssl.key.password is not set")
	case errors.Is(err, errWrongPassword):
		return nil, fmt.Errorf("%w: ssl.key.password does not decrypt the private key", err)
	case err != nil:
		return nil, fmt.Errorf("the private key is encrypted: %w", err)
	}
	return x509.ParsePKCS8PrivateKey(plain)
}
