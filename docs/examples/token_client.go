// Pays with the contract of docs/start/first-contract.md through a gateway, at most once for each idempotency key.
// It needs Go 1.24 and no module. docs/build/clients.md explains the steps.
//
//	GATEWAY_URL=http://127.0.0.1:8090 GATEWAY_TOKEN=... go run token_client.go KEY PAYEE AMOUNT
package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"time"
)

type object = map[string]any

func main() {
	log.SetFlags(0)
	if len(os.Args) != 4 {
		log.Fatal("expected KEY PAYEE AMOUNT")
	}
	// A json.Number keeps all digits, which a float64 would not.
	key, payee, amount := os.Args[1], os.Args[2], json.Number(os.Args[3])
	steps := []object{
		{"call": object{"contract": "token", "payload": object{"transfer": object{"to": payee, "amount": amount}}}},
		{"call": object{"contract": "token", "payload": object{"balance": object{}}}},
	}
	var written struct {
		Outcome string
		Results []struct{ Output json.Number }
	}
	if err := put("/writes", object{"key": key, "steps": steps}, &written); err != nil {
		log.Fatal("error: ", err)
	}
	fmt.Println(written.Outcome)
	// A retry gets the first attempt's results, unless the node has pruned them.
	if len(written.Results) == len(steps) {
		fmt.Println("balance after the payment:", written.Results[1].Output)
	}
}

// put retries while the outcome is unknown. That is safe, because the ledger remembers the key.
func put(path string, request, response any) error {
	body, err := json.Marshal(request)
	if err != nil {
		return err
	}
	for range 60 {
		status, text, err := exchange(path, body)
		switch {
		case err != nil:
			log.Print("retrying: ", err)
		case status == http.StatusOK:
			return json.Unmarshal(text, response)
		case status < 500 && status != http.StatusTooManyRequests:
			return fmt.Errorf("status %d: %s", status, text)
		default:
			log.Printf("retrying: status %d: %s", status, text)
		}
		time.Sleep(time.Second)
	}
	return fmt.Errorf("the outcome of %s is unknown; run the same command again", path)
}

func exchange(path string, body []byte) (int, []byte, error) {
	request, err := http.NewRequest(http.MethodPut, os.Getenv("GATEWAY_URL")+path, bytes.NewReader(body))
	if err != nil {
		return 0, nil, err
	}
	request.Header.Set("Authorization", "Bearer "+os.Getenv("GATEWAY_TOKEN"))
	request.Header.Set("Content-Type", "application/json")
	response, err := (&http.Client{Timeout: 90 * time.Second}).Do(request)
	if err != nil {
		return 0, nil, err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	return response.StatusCode, text, err
}
