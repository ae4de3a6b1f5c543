package secure

import (
	"crypto/x509"
	"encoding/asn1"
	"encoding/hex"
	"strings"
)

// attributeNames are the attributes that Java calls by a name. All others are written as numbers.
var attributeNames = map[string]string{
	"2.5.4.3": "CN", "2.5.4.6": "C", "2.5.4.7": "L", "2.5.4.8": "ST", "2.5.4.9": "STREET", "2.5.4.10": "O", "2.5.4.11": "OU",
	"0.9.2342.19200300.100.1.25": "DC", "0.9.2342.19200300.100.1.1": "UID",
}

// attribute is one of a subject, with its value as it stands in the certificate.
type attribute struct {
	Type  asn1.ObjectIdentifier
	Value asn1.RawValue
}

type attributesSET []attribute

// Subject returns who a certificate is of, as Java's X500Principal.getName writes it: the last part first. Go's own text differs where a
// subject has an e-mail address, a serial number or the like, and ACLs would match nobody.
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
	name, known := attributeNames[a.Type.String()]
	if !known || !isText(a.Value) {
		if !known {
			name = a.Type.String()
		}
		return name + "=#" + hex.EncodeToString(a.Value.FullBytes)
	}
	return name + "=" + escape(string(a.Value.Bytes))
}

// isText says whether Java takes the value for a text.
func isText(v asn1.RawValue) bool {
	const t61, general, bmp = 20, 27, 30
	switch v.Tag {
	case asn1.TagUTF8String, asn1.TagPrintableString, asn1.TagIA5String, t61, general, bmp:
		return v.Class == asn1.ClassUniversal
	}
	return false
}

// escape puts backslashes where Java does.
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
