// Writes rows, a call and an order through a generated client. Its output is the same as that of write.go.

import dgt.ApiClient;
import dgt.ApiException;
import dgt.api.WritesApi;
import dgt.api.WritesApi.*;
import dgt.model.*;
import java.math.BigDecimal;
import java.util.List;
import java.util.Map;

final class Write {
    public static void main(String[] args) throws Exception {
        var client = new ApiClient();
        client.updateBaseUri(System.getenv("URL"));
        client.setRequestInterceptor(request -> request.header("Authorization", "Bearer " + System.getenv("TOKEN")));
        var api = new WritesApi(client);

        List<Map<String, Object>> rows = List.of(
                Map.of("id", 1, "cents", 123456789, "price", new BigDecimal("0.1000")),
                Map.of("id", 2, "cents", (1L << 53) + 1, "price", new BigDecimal("12345678901234.5678")),
                Map.of("id", 3, "cents", Long.MAX_VALUE, "price", "-9.5"));
        var transfer = Map.of("transfer", Map.of("to", "11".repeat(32), "amount", 25));
        var write = new WriteRequest().key("invoices 1/2&3").steps(List.of(
                new WriteStep().put(new PutStep().container("invoices").rows(rows)),
                new WriteStep().call(new CallStep().contract("token").payload(transfer)),
                new WriteStep().call(new CallStep().contract("token").payload(Map.of("balance", Map.of())))));
        for (int attempt = 0; attempt < 2; attempt++) {
            WriteOutcome written = api.putWrite(APIPutWriteRequest.newBuilder().writeRequest(write).build());
            System.out.println(written.getOutcome() + " " + written.getResults().get(1).getOutput());
        }

        var order = new OrderFields().verb("send").to(System.getenv("PAYEE")).amount("1234567890.25");
        var payment = APIPutOrderRequest.newBuilder().orderRequest(new OrderRequest().id("pay 1").order(order)).build();
        System.out.println(api.putOrder(payment).getOutcome());
        try {
            var other = new OrderRequest().order(order.amount("1"));
            api.putOrder(APIPutOrderRequest.newBuilder().id("pay 1").orderRequest(other).build());
        } catch (ApiException error) {
            System.out.println(client.getObjectMapper().readValue(error.getResponseBody(), WriteOutcome.class).getCode());
        }
    }
}
