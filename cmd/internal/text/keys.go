package text

import (
	"bytes"
	"encoding/json"
	"fmt"
)

// Keys is a set of record keys as a user has typed them. Its methods return the typed text of the
// key that matches.
type Keys struct {
	byBytes, byJSON map[string]string
}

// ParseKeys parses keys that may have the escapes of Unescape.
func ParseKeys(words []string) (*Keys, error) {
	k := &Keys{byBytes: map[string]string{}, byJSON: map[string]string{}}
	for _, word := range words {
		key, err := Unescape(word)
		if err != nil {
			return nil, fmt.Errorf("%q: %w", word, err)
		}
		k.byBytes[key] = word
		quoted, _ := json.Marshal(key) // a string always has a JSON form
		k.byJSON[string(quoted)] = word
		if canonical, isJSON := canonicalJSON([]byte(key)); isJSON {
			k.byJSON[canonical] = word
		}
	}
	return k, nil
}

// Find looks up the stored bytes of a key. A null key matches nothing.
func (k *Keys) Find(key []byte) (word string, found bool) {
	word, found = k.byBytes[string(key)]
	return word, found && key != nil
}

// FindJSON looks up a key that a schema has decoded. Whitespace and the order of members do not
// matter, and a string may have been typed without its quotes.
func (k *Keys) FindJSON(key []byte) (word string, found bool) {
	canonical, isJSON := canonicalJSON(key)
	word, found = k.byJSON[canonical]
	return word, found && isJSON
}

func canonicalJSON(document []byte) (_ string, isJSON bool) {
	decoder := json.NewDecoder(bytes.NewReader(document))
	decoder.UseNumber()
	var value any
	if !json.Valid(document) || decoder.Decode(&value) != nil {
		return "", false
	}
	canonical, err := json.Marshal(value)
	return string(canonical), err == nil
}
