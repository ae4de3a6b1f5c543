//go:build kafka

package api_test

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/api"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
)

// TestKafkaRejectsTheSame sends each API of the table, in its first and last version, to this
// broker and to Apache Kafka, as clients with different permissions. It fails if one of the two
// denies what the other serves. cmd/barnabas/compat/kafka/authorization starts both brokers.
//
// The ACLs distinguish clients by their loopback addresses. 127.0.0.1 may do everything.
func TestKafkaRejectsTheSame(t *testing.T) {
	cases := aclCases()
	here, kafka := connectLiveBroker(t, "BARNABAS_ADDRESS", cases), connectLiveBroker(t, "KAFKA_ADDRESS", cases)
	requested := 0
	for _, c := range cases {
		described, _ := protocol.APIByKey(c.key)
		for _, version := range slices.Compact([]int16{described.Min, described.Max}) {
			if c.key == protocol.KeyAddPartitionsToTxn && version >= 4 != c.isInterBroker {
				continue
			}
			requested++
			a, sawA := here.probe(c, version)
			if b, sawB := kafka.probe(c, version); a != b {
				t.Errorf("%s version %d, %s:\n  here  %s (%s)\n  Kafka %s (%s)", described.Name, version, c.what, a, sawA, b, sawB)
			}
		}
	}
	t.Logf("%d requests from %d clients with different permissions", requested, len(cases))
}

// aclCase is a client with certain permissions that sends one request type.
type aclCase struct {
	key           int16
	what          string
	host          string
	acls          []protocol.AclCreation
	isInterBroker bool // AddPartitionsToTxn, from version 4 on
}

// aclCases returns the clients for each API: one with the required permissions, one with none, and
// for each resource in the request one that is denied only that resource.
func aclCases() (all []aclCase) {
	add := func(key int16, version int16, what string, actions []api.Action, without *api.NamedResource) {
		n := len(all) + 2
		c := aclCase{key: key, what: what, host: fmt.Sprintf("127.0.%d.%d", 1+n/250, 1+n%250)}
		c.isInterBroker = key == protocol.KeyAddPartitionsToTxn && version >= 4
		const literal, deny, allow, everything = 3, 2, 3, 2
		rule := func(kind api.Resource, name string, o, permission int8) {
			c.acls = append(c.acls, protocol.AclCreation{
				ResourceType: int8(kind), ResourceName: name, ResourcePatternType: literal, Principal: "User:ANONYMOUS", Host: c.host, Operation: o,
				PermissionType: permission,
			})
		}
		for _, action := range actions {
			name := "*"
			if action.Resource == api.ResourceCluster {
				name = api.ClusterName
			}
			rule(action.Resource, name, int8(action.Operation), allow)
		}
		if without != nil {
			rule(without.Resource, without.Name, everything, deny)
		}
		all = append(all, c)
	}
	for _, row := range api.Table() {
		described, _ := protocol.APIByKey(row.Key)
		versions := []int16{described.Max}
		if row.Key == protocol.KeyAddPartitionsToTxn {
			versions = []int16{described.Min, described.Max}
		}
		for _, version := range versions {
			actions := requiredActionsIn(row.Key, version)
			add(row.Key, version, "allowed", actions, nil)
			add(row.Key, version, "without any permission", nil, nil)
			for _, resource := range resourcesIn(&row, requestWithTwoResources(row.Key, version, protocol.UUID{}, protocol.UUID{})) {
				if slices.ContainsFunc(actions, func(r api.Action) bool { return r.Resource == resource.Resource }) {
					add(row.Key, version, fmt.Sprintf("denied %s %s", resource.Resource, resource.Name), actions, &resource)
				}
			}
		}
	}
	return all
}

// liveBroker is a real, not simulated, broker.
type liveBroker struct {
	t          *testing.T
	address    string
	led, other protocol.UUID
}

const admin = "127.0.0.1"

// connectLiveBroker creates the clients' ACLs and the resources that the requests name.
func connectLiveBroker(t *testing.T, variable string, cases []aclCase) *liveBroker {
	d := &liveBroker{t: t, address: os.Getenv(variable)}
	if d.address == "" {
		t.Fatalf("%s is not set: run cmd/barnabas/compat/kafka/authorization", variable)
	}
	rules := aclCase{host: admin}.acls
	for kind, name := range map[api.Resource]string{api.ResourceTopic: "*", api.ResourceGroup: "*", api.ResourceTransactionalID: "*", api.ResourceCluster: api.ClusterName} {
		rules = append(rules, protocol.AclCreation{
			ResourceType: int8(kind), ResourceName: name, ResourcePatternType: 3, Principal: "User:ANONYMOUS", Host: admin, Operation: 2, PermissionType: 3,
		})
	}
	for _, c := range cases {
		rules = append(rules, c.acls...)
	}
	for part := range slices.Chunk(rules, 200) {
		create := &protocol.CreateAclsRequest{Creations: part}
		for _, row := range d.mustRequest(create, 3).(*protocol.CreateAclsResponse).Results {
			if row.ErrorCode != protocol.ErrNone {
				t.Fatalf("%s: an ACL: %s", d.address, row.ErrorCode)
			}
		}
	}
	create := protocoltest.CreateTopics(10*time.Second, protocoltest.Topic("led", 1, 1), protocoltest.Topic("other", 1, 1))
	created := d.mustRequest(create, 7).(*protocol.CreateTopicsResponse).Topics
	d.led, d.other = created[0].TopicId, created[1].TopicId
	find := minimalRequest(protocol.KeyFindCoordinator, 6).(*protocol.FindCoordinatorRequest)
	for kind := range int8(2) {
		find.KeyType = kind
		for begun := time.Now(); d.mustRequest(find, 6).(*protocol.FindCoordinatorResponse).Coordinators[0].ErrorCode != protocol.ErrNone; {
			if time.Since(begun) > 10*time.Second {
				t.Fatalf("%s: no coordinator is available", d.address)
			}
		}
	}
	return d
}

func (d *liveBroker) mustRequest(m protocol.Message, version int16) protocol.Message {
	d.t.Helper()
	response, err := d.requestFrom(admin, m, version)
	if err != nil {
		d.t.Fatalf("%s: %T: %v", d.address, m, err)
	}
	return response
}

// probe sends the case's request. The verdict lists the authorization errors and whether anything
// was served, and saw lists all error codes.
func (d *liveBroker) probe(c aclCase, version int16) (verdict, saw string) {
	switch c.key { // set up the state that the request needs
	case protocol.KeyOffsetDelete:
		_, _ = d.requestFrom(admin, requestWithTwoResources(protocol.KeyOffsetCommit, 9, d.led, d.other), 9)
	case protocol.KeyDescribeShareGroupOffsets, protocol.KeyAlterShareGroupOffsets, protocol.KeyDeleteShareGroupOffsets:
		join := requestWithTwoResources(protocol.KeyShareGroupHeartbeat, 1, d.led, d.other).(*protocol.ShareGroupHeartbeatRequest)
		for _, group := range []string{"made-share", "made-share-more"} {
			for _, epoch := range []int32{0, -1} {
				join.GroupId, join.MemberEpoch = group, epoch
				_, _ = d.requestFrom(admin, join, 1)
			}
		}
	}
	m := requestWithTwoResources(c.key, version, d.led, d.other)
	switch m := m.(type) {
	case *protocol.DeleteAclsRequest: // keep this test's ACLs
		for i := range m.Filters {
			m.Filters[i].PrincipalFilter = protocol.String("User:nobody")
		}
	case *protocol.DescribeAclsRequest: // Kafka validates the filter before authorizing
		m.ResourceTypeFilter, m.PatternTypeFilter, m.Operation, m.PermissionType = 1, 1, 1, 1
	case *protocol.SyncGroupRequest: // Kafka validates the protocol before authorizing
		m.ProtocolType, m.ProtocolName = protocol.String("consumer"), protocol.String("range")
	}
	// with 0, Kafka times out immediately
	if timeout := reflect.ValueOf(m).Elem().FieldByName("TimeoutMs"); timeout.IsValid() && timeout.Int() == 0 {
		timeout.SetInt(3000)
	}
	response, err := d.requestFrom(c.host, m, version)
	if errors.Is(err, errNoResponse) { // waiting for other members; a denial would be immediate
		return "served", err.Error()
	}
	if err != nil {
		return err.Error(), ""
	}
	words, codes := []string{}, codesIn(response)
	if len(codes) == 0 {
		words = append(words, "served")
	}
	for _, code := range codes {
		word := "served"
		if isAuthorizationError(code) || code == protocol.ErrOperationNotAttempted {
			word = code.Name()
		}
		if !slices.Contains(words, word) {
			words = append(words, word)
		}
	}
	slices.Sort(words)
	return strings.Join(words, ", "), fmt.Sprint(codes)
}

func isAuthorizationError(code protocol.Error) bool {
	for _, rejection := range authorizationErrors {
		if code == rejection {
			return true
		}
	}
	return false
}

// errNoResponse means that no response arrived within responseTimeout.
var errNoResponse = errors.New("no response")

// responseTimeout is how long to wait for a response.
const responseTimeout = 4 * time.Second

// requestFrom sends a request from the given source address on a new connection.
func (d *liveBroker) requestFrom(host string, m protocol.Message, version int16) (protocol.Message, error) {
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(host)}, Timeout: responseTimeout}
	c, err := dialer.Dial("tcp", d.address)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	if err := c.SetDeadline(time.Now().Add(responseTimeout)); err != nil {
		return nil, err
	}
	w := protocol.NewWriter(nil)
	if err := protocol.EncodeRequest(w, protocol.RequestHeader{RequestApiVersion: version, ClientId: protocol.String("rights")}, m); err != nil {
		return nil, err
	}
	if _, err = c.Write(w.Bytes()); err != nil {
		return nil, err
	}
	var size [4]byte
	if _, err = io.ReadFull(c, size[:]); err == nil {
		frame := make([]byte, binary.BigEndian.Uint32(size[:]))
		if _, err = io.ReadFull(c, frame); err == nil {
			_, response, err := protocol.DecodeResponse(protocol.NewReader(frame, 1<<20+64*len(frame)), m.APIKey(), version)
			return response, err
		}
	}
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return nil, errNoResponse
	}
	return nil, errors.New("the connection is closed")
}
