package security

import "testing"

// Some librdkafka releases repeat their part of the nonce in the client-final message. Apache Kafka
// accepts that.
func TestANonceThatBeginsTwice(t *testing.T) {
	salt := []byte("salt")
	salted := ScramSHA256.Salt("secret", salt, IterationsMin)
	for _, c := range []struct {
		spoil func(nonce string) string
		taken bool
	}{
		{func(nonce string) string { return nonce }, true},
		{func(nonce string) string { return "client" + nonce }, true},
		{func(nonce string) string { return nonce + "client" }, false},
		{func(string) string { return "client" }, false},
	} {
		client := NewScramClient(ScramSHA256, "billing", "client")
		server, err := BeginScram(ScramSHA256, client.First())
		if err != nil {
			t.Fatal(err)
		}
		if _, _, err := client.Read(server.Challenge(ScramSHA256.Credential(salted, salt, IterationsMin), "server")); err != nil {
			t.Fatal(err)
		}
		client.nonce = c.spoil(client.nonce)
		if _, err := server.Finish(client.Prove(salted)); (err == nil) != c.taken {
			t.Errorf("nonce %s: %v", client.nonce, err)
		}
	}
}
