package security

import "testing"

func TestMessagesOfOAUTHBEARER(t *testing.T) {
	for message, want := range map[string]struct {
		token, actsAs string
		isWrong       bool
	}{
		"n,,\x01auth=Bearer a.b.c\x01\x01":                             {token: "a.b.c"},
		"n,a=a=2Cb,\x01host=x\x01auth=bearer  a.b.c\x01port=1\x01\x01": {token: "a.b.c", actsAs: "a,b"},
		"n,a=,\x01auth=Bearer a\x01\x01":                               {isWrong: true},
		"y,,\x01auth=Bearer a\x01\x01":                                 {isWrong: true},
		"n,,\x01auth=Basic a\x01\x01":                                  {isWrong: true},
		"n,,\x01auth=Bearer \x01\x01":                                  {isWrong: true},
		"n,,\x01auth=Bearer a":                                         {isWrong: true},
		"n,,":                                                          {isWrong: true},
		"\x01":                                                         {isWrong: true},
		"":                                                             {isWrong: true},
	} {
		token, actsAs, err := ReadBearer([]byte(message))
		if token != want.token || actsAs != want.actsAs || (err != nil) != want.isWrong {
			t.Errorf("%q: %q, %q, %v", message, token, actsAs, err)
		}
	}
}
