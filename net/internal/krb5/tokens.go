package krb5

import (
	"bytes"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"slices"

	"github.com/jcmturner/gofork/encoding/asn1"
	"github.com/jcmturner/gokrb5/v8/asn1tools"
	"github.com/jcmturner/gokrb5/v8/crypto"
	"github.com/jcmturner/gokrb5/v8/gssapi"
	"github.com/jcmturner/gokrb5/v8/iana"
	"github.com/jcmturner/gokrb5/v8/iana/asnAppTag"
	"github.com/jcmturner/gokrb5/v8/iana/chksumtype"
	"github.com/jcmturner/gokrb5/v8/iana/keyusage"
	"github.com/jcmturner/gokrb5/v8/iana/msgtype"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/types"
)

// A context token starts with the object identifier of Kerberos 5 and a token ID.
const (
	mechanismOID  = "\x06\x09\x2a\x86\x48\x86\xf7\x12\x01\x02\x02"
	requestPrefix = mechanismOID + "\x01\x00"
	replyPrefix   = mechanismOID + "\x02\x00"
)

// An authenticator's checksum holds the length of the channel bindings, their hash, and the context
// flags (RFC 4121, section 4.1.1).
const (
	bindingsBytes = 16
	flagsOffset   = 4 + bindingsBytes
	checksumBytes = flagsOffset + 4
)

func frame(prefix string, message []byte) []byte {
	return asn1tools.AddASNAppTag(append([]byte(prefix), message...), 0)
}

func unframe(prefix string, token []byte) (message []byte, ok bool) {
	var outer asn1.RawValue
	if _, err := asn1.Unmarshal(token, &outer); err != nil || outer.Class != asn1.ClassApplication || outer.Tag != 0 {
		return nil, false
	}
	return bytes.CutPrefix(outer.Bytes, []byte(prefix))
}

func newSubkey(like types.EncryptionKey) types.EncryptionKey {
	key := types.EncryptionKey{KeyType: like.KeyType, KeyValue: make([]byte, len(like.KeyValue))}
	_, _ = rand.Read(key.KeyValue) // never fails
	return key
}

// Context is one side of a security context, which signs one token and verifies one.
type Context struct {
	key        types.EncryptionKey
	sequence   uint32
	isAcceptor bool
	flags      byte // of the tokens that this side signs
}

// Initiate returns a client's first token. The broker proves its identity by signing its offer with
// the new subkey in that token.
func Initiate(a types.Authenticator, ticket messages.Ticket, sessionKey types.EncryptionKey) (*Context, []byte, error) {
	a.SubKey = newSubkey(sessionKey)
	a.Cksum = types.Checksum{CksumType: chksumtype.GSSAPI, Checksum: make([]byte, checksumBytes)}
	a.Cksum.Checksum[0], a.Cksum.Checksum[flagsOffset] = bindingsBytes, gssapi.ContextFlagInteg
	request, err := messages.NewAPReq(ticket, sessionKey, a)
	if err != nil {
		return nil, nil, err
	}
	message, err := request.Marshal()
	return &Context{key: a.SubKey, sequence: uint32(a.SeqNumber)}, frame(requestPrefix, message), err
}

// reply returns the AP-REP token of mutual authentication, and switches to the new subkey in it.
func (c *Context) reply(request *messages.APReq) ([]byte, error) {
	c.key, c.sequence, c.flags = newSubkey(c.key), 1, c.flags|gssapi.MICTokenFlagAcceptorSubkey
	part, err := asn1.Marshal(messages.EncAPRepPart{
		CTime: request.Authenticator.CTime, Cusec: request.Authenticator.Cusec, Subkey: c.key, SequenceNumber: int64(c.sequence),
	})
	if err != nil {
		return nil, err
	}
	part = asn1tools.AddASNAppTag(part, asnAppTag.EncAPRepPart)
	encrypted, err := crypto.GetEncryptedData(part, request.Ticket.DecryptedEncPart.Key, keyusage.AP_REP_ENCPART, 0)
	if err != nil {
		return nil, err
	}
	message, err := asn1.Marshal(messages.APRep{PVNO: iana.PVNO, MsgType: msgtype.KRB_AP_REP, EncPart: encrypted})
	return frame(replyPrefix, asn1tools.AddASNAppTag(message, asnAppTag.APREP)), err
}

// noSecurityLayer is the bit for a connection that GSSAPI neither signs nor encrypts. Kafka's
// protocol has no other layer.
const noSecurityLayer = 1

func wrapKeyUsage(isFromAcceptor bool) uint32 {
	if isFromAcceptor {
		return keyusage.GSSAPI_ACCEPTOR_SEAL
	}
	return keyusage.GSSAPI_INITIATOR_SEAL
}

// SignLayer returns the token that offers or chooses no security layer.
func (c *Context) SignLayer() ([]byte, error) {
	token := gssapi.WrapToken{Flags: c.flags, SndSeqNum: uint64(c.sequence), Payload: []byte{noSecurityLayer, 0, 0, 0}}
	if err := token.SetCheckSum(c.key, wrapKeyUsage(c.isAcceptor)); err != nil {
		return nil, err
	}
	token.EC = uint16(len(token.CheckSum))
	return token.Marshal()
}

// VerifyLayer checks the other side's token from SignLayer.
func (c *Context) VerifyLayer(message []byte) error {
	if len(message) > gssapi.HdrLen { // the sender may have rotated the body, as Windows does
		header, body := message[:gssapi.HdrLen], message[gssapi.HdrLen:]
		rotation := int(binary.BigEndian.Uint16(header[6:])) % len(body)
		message = slices.Concat(header, body[rotation:], body[:rotation])
	}
	var token gssapi.WrapToken
	if err := token.Unmarshal(message, !c.isAcceptor); err != nil {
		return errors.New("the security layer token is malformed")
	}
	// The error of Verify must stay secret, because it has the correct checksum.
	if isValid, _ := token.Verify(c.key, wrapKeyUsage(!c.isAcceptor)); !isValid {
		return errors.New("the security layer token has a wrong checksum")
	}
	if len(token.Payload) < 4 || token.Payload[0]&noSecurityLayer == 0 {
		return errors.New("GSSAPI security layers are not supported; use SASL_SSL")
	}
	return nil
}
