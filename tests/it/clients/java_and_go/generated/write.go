// Writes rows, a call and an order through a generated client. Its output is the same as that of Write.java.
package main

import (
	"context"
	"dgt"
	"fmt"
	"math"
	"os"
	"strings"
)

type object = map[string]any

func main() {
	settings := dgt.NewConfiguration()
	settings.Servers[0].URL = os.Getenv("URL")
	api := dgt.NewAPIClient(settings).WritesAPI
	login := context.WithValue(context.Background(), dgt.ContextAccessToken, os.Getenv("TOKEN"))

	rows := []object{
		{"id": 1, "cents": 123456789, "price": "0.1"},
		{"id": 2, "cents": 1<<53 + 1, "price": "12345678901234.5678"},
		{"id": 3, "cents": math.MaxInt64, "price": -9.5},
	}
	transfer := object{"transfer": object{"to": strings.Repeat("11", 32), "amount": 25}}
	write := dgt.WriteRequest{Key: dgt.PtrString("invoices+1/2&3"), Steps: []dgt.WriteStep{
		{Put: &dgt.PutStep{Container: "invoices", Rows: rows}},
		{Call: &dgt.CallStep{Contract: "token", Payload: transfer}},
		{Call: &dgt.CallStep{Contract: "token", Payload: object{"balance": object{}}}},
	}}
	for range 2 {
		written := must(api.PutWrite(login).WriteRequest(write).Execute())
		fmt.Printf("%s %.0f\n", written.Outcome, written.Results[1].Output)
	}

	pay := func(amount string) dgt.ApiPutOrderRequest {
		order := dgt.OrderFields{Verb: "send", To: dgt.PtrString(os.Getenv("PAYEE")), Amount: &amount}
		// The client encodes this space as +.
		return api.PutOrder(login).Id("pay 1").OrderRequest(dgt.OrderRequest{Order: &order})
	}
	fmt.Println(must(pay("1234567890.25").Execute()).Outcome)
	_, _, err := pay("1").Execute()
	fmt.Println(code(err))
}

func code(err error) string {
	refusal := err.(*dgt.GenericOpenAPIError).Model().(dgt.WriteOutcome)
	return refusal.GetCode()
}

func must[T, R any](value T, _ R, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
