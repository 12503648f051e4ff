// Prints what token_client.go makes of the vectors: each signature, then each BatchList. Key N is in the files N.*.
package main

import (
	"encoding/hex"
	"encoding/json"
	"fmt"
	"os"
)

// It runs instead of the example's main, with which it is compiled.
func init() {
	var vectors struct {
		Signatures []struct {
			Signer  int
			Message string `json:"message_hex"`
		}
		Batches []struct {
			Signer       int
			Transactions []struct {
				Signer  int
				Payload string `json:"payload_hex"`
				Header  struct {
					Family                        string `json:"family_name"`
					Version                       string `json:"family_version"`
					Nonce                         string
					Inputs, Outputs, Dependencies []string
				}
			}
		}
	}
	must(0, json.Unmarshal(must(os.ReadFile(os.Args[1])), &vectors))
	key := func(signer int) Key { return must(LoadKey(fmt.Sprint(signer, ".priv"))) }
	for _, vector := range vectors.Signatures {
		fmt.Println(key(vector.Signer).Sign(must(hex.DecodeString(vector.Message))))
	}
	for _, batch := range vectors.Batches {
		var transactions []Transaction
		for _, vector := range batch.Transactions {
			h := vector.Header
			payload := must(hex.DecodeString(vector.Payload))
			draft := Draft{h.Family, h.Version, h.Nonce, h.Inputs, h.Outputs, h.Dependencies, payload}
			transactions = append(transactions, draft.Sign(key(vector.Signer), key(batch.Signer).Public))
		}
		fmt.Printf("%x\n", SignBatch(key(batch.Signer), transactions...).List)
	}
	os.Exit(0)
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
