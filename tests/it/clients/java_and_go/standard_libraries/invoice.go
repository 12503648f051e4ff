// Writes an invoice and reads it from a stream, with Go's standard library. Its output is like Invoice.java's.
package main

import (
	"bufio"
	"bytes"
	"encoding/json"
	"io"
	"log"
	"net/http"
	"net/url"
	"os"
	"time"
)

const id = "RE 2027/1#2+ü"

type object = map[string]any

func main() {
	now := time.Now()
	row := object{"id": id, "issued": now, "total": 12e6, "units": 12e6}
	steps := []object{{"put": object{"container": "invoices", "rows": []object{row}}}}
	outcomes := []string{
		put("/writes", object{"key": id, "steps": steps}),
		put("/writes?"+url.Values{"key": {id}}.Encode(), object{"steps": steps}),
	}
	check(json.NewEncoder(os.Stdout).Encode(object{"outcomes": outcomes, "sent_ms": now.UnixMilli(), "row": firstRow()}))
}

func send(method, path, accept string, body []byte) (*http.Response, error) {
	request, err := http.NewRequest(method, os.Getenv("URL")+path, bytes.NewReader(body))
	check(err)
	request.Header.Set("Authorization", "Bearer "+os.Getenv("TOKEN"))
	request.Header.Set("Accept", accept)
	return http.DefaultClient.Do(request)
}

func put(path string, request object) string {
	body, err := json.Marshal(request)
	check(err)
	for range 3 {
		response, err := send(http.MethodPut, path, "application/json", body)
		if err != nil {
			log.Print("retrying: ", err)
			continue
		}
		defer response.Body.Close()
		text, err := io.ReadAll(response.Body)
		check(err)
		if response.StatusCode != http.StatusOK {
			log.Fatalf("%s", text)
		}
		var written struct{ Outcome string }
		check(json.Unmarshal(text, &written))
		return written.Outcome
	}
	panic("the outcome is unknown")
}

func firstRow() object {
	response, err := send(http.MethodGet, "/containers/invoices/changes?from=0", "text/event-stream", nil)
	check(err)
	defer response.Body.Close()
	for lines := bufio.NewScanner(response.Body); lines.Scan(); {
		data, isData := bytes.CutPrefix(lines.Bytes(), []byte("data:"))
		if !isData {
			continue
		}
		var page struct {
			Data []struct {
				Kind string
				Row  object
			}
		}
		check(json.Unmarshal(data, &page))
		for _, change := range page.Data {
			if change.Kind == "put" {
				return change.Row
			}
		}
	}
	panic("the stream has no row")
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
