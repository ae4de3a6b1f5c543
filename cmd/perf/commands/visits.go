//go:build linux

package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"
)

// request returns the body of a response with the status 200. The URL may end in "#token=TOKEN".
func (t *trial) request(method, url, body string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(t.ctx, t.timeout)
	defer cancel()
	url, token, hasToken := strings.Cut(url, "#token=")
	request, err := http.NewRequestWithContext(ctx, method, url, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Content-Type", "application/json")
	if hasToken {
		request.Header.Set("Authorization", "Bearer "+token)
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s %s: %s: %.300s", method, url, response.Status, text)
	}
	return text, err
}

// call decodes the field "data" of a response of the console or the viewer.
func (t *trial) call(method, url, body string, data any) error {
	text, err := t.request(method, url, body)
	if err != nil {
		return err
	}
	response := struct {
		Data     any
		Error    string
		Warnings []any
	}{Data: data}
	if err := json.Unmarshal(text, &response); err != nil {
		return err
	}
	if response.Error != "" || len(response.Warnings) > 0 {
		return fmt.Errorf("%s %s: %s%v", method, url, response.Error, response.Warnings)
	}
	return nil
}

// pages returns a visit that loads views of the console.
func pages(paths ...string) func(*trial, string) error {
	return func(t *trial, url string) error {
		for _, path := range paths {
			if err := t.call("GET", url+"api/"+path, "", new(json.RawMessage)); err != nil {
				return err
			}
		}
		return nil
	}
}

// search returns a visit that searches all of the topic "orders" in the console.
func search(query string) func(*trial, string) error {
	return func(t *trial, url string) error {
		var slice struct {
			Cursor  string
			Scanned int
		}
		scanned := 0
		for isFirst := true; isFirst || slice.Cursor != ""; isFirst = false {
			if err := t.call("GET", url+"api/search?name=orders&"+query+"&cursor="+slice.Cursor, "", &slice); err != nil {
				return err
			}
			scanned += slice.Scanned
		}
		if scanned < t.size {
			return fmt.Errorf("searched records: got %d, want %d", scanned, t.size)
		}
		return nil
	}
}

func (t *trial) register(url, subject, kind, schema string) error {
	body, _ := json.Marshal(map[string]string{"schemaType": kind, "schema": schema}) // strings can be encoded
	_, err := t.request("POST", url+"/subjects/"+subject+"/versions", string(body))
	return err
}

// registerSubjects registers N schemas, and reads each of them back.
func registerSubjects(t *trial, url string) error {
	for i := range t.size {
		name := fmt.Sprint("Order", i)
		if err := t.register(url, name, "AVRO", strings.Replace(avroOrder, "Order", name, 1)); err != nil {
			return err
		}
		if _, err := t.request("GET", url+"/subjects/"+name+"/versions/latest", ""); err != nil {
			return err
		}
	}
	return nil
}

// dragViewer opens the viewer's run, and asks for the frames at 20 scattered times.
func dragViewer(t *trial, url string) error {
	url = strings.Replace(url, "/#", "/api#", 1)
	var run struct{ End time.Duration }
	if err := t.call("POST", url, `{"source":{}}`, &run); err != nil {
		return err
	}
	for i := range time.Duration(20) {
		query := fmt.Sprintf(`{"source":{},"frame":{"at":%d,"columns":40}}`, run.End*(7*i%20)/20)
		if err := t.call("POST", url, query, new(json.RawMessage)); err != nil {
			return err
		}
	}
	return nil
}
