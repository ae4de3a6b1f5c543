package secure

import (
	"crypto/x509"
	"encoding/asn1"
	"encoding/hex"
	"strings"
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
	name, known := attributeNames[a.Type.String()]
	if !known || !isText(a.Value) {
		if !known {
			name = a.Type.String()
		}
		return name + "=#" + hex.EncodeToString(a.Value.FullBytes)
	}
	return name + "=" + escape(string(a.Value.Bytes))
}

// isText reports whether Java prints the value as a string.
func isText(v asn1.RawValue) bool {
	const t61, general, bmp = 20, 27, 30
	switch v.Tag {
	case asn1.TagUTF8String, asn1.TagPrintableString, asn1.TagIA5String, t61, general, bmp:
		return v.Class == asn1.ClassUniversal
	}
	return false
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
