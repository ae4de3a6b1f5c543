package secure

import (
	"crypto/x509"
	"encoding/asn1"
	"encoding/hex"
	"strings"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
)

// attributeNames are the attributes that Java prints by name. It prints all others as OIDs.
var attributeNames = map[string]string{
	"2.5.4.3": "CN", "2.5.4.6": "C", "2.5.4.7": "L", "2.5.4.8": "ST", "2.5.4.9": "STREET", "2.5.4.10": "O", "2.5.4.11": "OU",
	"0.9.2342.19200300.100.1.25": "DC", "0.9.2342.19200300.100.1.1": "UID",
}

// attribute is one attribute of a subject, with its raw value.
type attribute struct {
	Type  asn1.ObjectIdentifier
	Value asn1.RawValue
}

type attributesSET []attribute

// Subject formats a certificate's subject like Java's X500Principal.getName, with the last RDN
// first. Go's format differs for attributes such as e-mail addresses and serial numbers, so ACLs
// would not match it.
func Subject(c *x509.Certificate) string {
	var parts []attributesSET
	if rest, err := asn1.Unmarshal(c.RawSubject, &parts); err != nil || len(rest) > 0 {
		return c.Subject.String()
	}
	var all []string
	for i := len(parts) - 1; i >= 0; i-- {
		var together []string
		for _, a := range parts[i] {
			together = append(together, a.text())
		}
		all = append(all, strings.Join(together, "+"))
	}
	return strings.Join(all, ",")
}

func (a attribute) text() string {
	name, isNamed := attributeNames[a.Type.String()]
	if !isNamed {
		name = a.Type.String()
	}
	charset, isText := charsets[a.Value.Tag]
	if !isNamed || !isText || a.Value.Class != asn1.ClassUniversal {
		return name + "=#" + hex.EncodeToString(a.Value.FullBytes)
	}
	text, _ := charset.NewDecoder().Bytes(a.Value.Bytes) // these decoders never fail
	return name + "=" + escape(string(text))
}

// charsets has the string types that Java 25 prints as text, by their tags.
var charsets = map[int]encoding.Encoding{
	asn1.TagUTF8String:      encoding.Nop,
	asn1.TagPrintableString: charmap.ISO8859_1,
	asn1.TagIA5String:       charmap.ISO8859_1,
	asn1.TagT61String:       charmap.ISO8859_1,
	asn1.TagGeneralString:   charmap.ISO8859_1,
	asn1.TagBMPString:       unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM),
}

// escape escapes a value as Java does.
func escape(text string) string {
	var b strings.Builder
	blanks := func(s string) int { return len(s) - len(strings.TrimLeft(s, " \r")) }
	lead := blanks(text)
	trail := len(strings.TrimRight(text, " \r"))
	for i := range len(text) {
		switch c := text[i]; {
		case c == 0:
			b.WriteString(`\00`)
		case strings.IndexByte(",=+<>#;\"\\", c) >= 0, i < lead, i >= trail:
			b.WriteByte('\\')
			b.WriteByte(c)
		default:
			b.WriteByte(c)
		}
	}
	return b.String()
}
