// Registers a certificate and sells it. After a crash, run the same command again: nothing happens twice.
// It needs JDK 17 and Gson. docs/build/registry.md sets up the network and explains the steps.

import com.google.gson.*;
import java.io.IOException;
import java.net.URI;
import java.net.http.*;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.file.*;
import java.time.*;
import java.util.*;

public final class Registry {
    static final Gson GSON = new Gson();
    static final HttpClient HTTP = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    static final Gateway MAKER = new Gateway("MAKER"), CHECKER = new Gateway("CHECKER"), BUYER = new Gateway("BUYER");

    public static void main(String[] args) throws Exception {
        if (args.length != 4 || !args[0].matches("[A-Z0-9-]{1,32}")) {
            throw new IllegalArgumentException("expected SERIAL (such as C-1), PRODUCER, PRICE and END_OF_OFFER");
        }
        // Every key, id and value comes from the arguments, so a second run sends the same requests.
        String serial = args[0], price = args[2], until = String.valueOf(Instant.parse(args[3]).toEpochMilli());
        String seller = text(MAKER.get("/me").get("data"), "account");
        JsonElement buyer = BUYER.get("/me").get("data");

        var rows = List.of(Map.of("serial", serial, "producer", args[1]));
        write("row-" + serial, Map.of("put", Map.of("container", "certificates", "rows", rows, "if_absent", true)));
        approve(seller, "mint-" + serial, Map.of("verb", "token_mint", "token", "CERT", "name", serial, "to", seller));
        approve(seller, "sell-" + serial, Map.of("verb", "offer", "token", "CERT", "name", serial, "price", price,
                "to", text(buyer, "account"), "until_ms", until));
        BUYER.put("/orders", Map.of("id", "buy-" + serial, "order", Map.of("verb", "accept", "token", "CERT",
                "name", serial, "price", price, "to", seller, "offer", "sell-" + serial)));
        var bonus = Map.of("transfer", Map.of("to", text(buyer, "signer"), "amount", 25));
        write("bonus-" + serial, Map.of("call", Map.of("contract", "token", "payload", bonus)));

        followUntil(serial);
        JsonObject proof = MAKER.get("/containers/certificates/rows?proof=true&fresh=true&key=" + serial);
        System.out.println("proven: " + MAKER.send("POST", "/verify", proof).get("data"));
    }

    static void write(String key, Object step) throws Exception {
        MAKER.put("/writes", Map.of("key", key, "steps", List.of(step)));
    }

    /** The maker enters an order, and the checker approves what the ledger lists. A real checker reviews it first. */
    static void approve(String account, String id, Object order) throws Exception {
        while (MAKER.put("/orders", Map.of("id", id, "order", order)).equals("awaiting_approval")) {
            var pending = CHECKER.get("/dec/pending?fresh=true&account=" + account + "&id=" + id);
            for (JsonElement item : pending.getAsJsonArray("data")) {
                var listed = item.getAsJsonObject().get("order");
                CHECKER.put("/orders", Map.of("id", id, "order", listed, "approves", text(item, "transaction_id")));
            }
        }
    }

    /** Copies the changes into a journal. The position is saved with them, so each change is copied once. */
    static void followUntil(String serial) throws Exception {
        Path file = Path.of("journal.json");
        var journal = GSON.fromJson(Files.exists(file) ? Files.readString(file) : "{'changes': []}", JsonObject.class);
        var changes = journal.getAsJsonArray("changes");
        var key = GSON.toJsonTree(Map.of("serial", serial));
        while (changes.asList().stream().noneMatch(change -> key.equals(change.getAsJsonObject().get("key")))) {
            String start = journal.has("position") ? "position=" + text(journal, "position") : "from=0";
            JsonObject page = MAKER.get("/containers/certificates/changes?wait=30&" + start);
            changes.addAll(page.getAsJsonArray("data"));
            journal.add("position", page.get("position"));
            Path next = Files.writeString(Path.of("journal.new"), journal.toString());
            Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
        }
    }

    static String text(JsonElement object, String field) {
        return object.getAsJsonObject().get(field).getAsString();
    }

    /** A gateway and a token, from the variables NAME_URL and NAME_TOKEN. */
    record Gateway(String name) {
        JsonObject get(String path) throws Exception {
            return send("GET", path, null);
        }

        String put(String path, Map<String, Object> body) throws Exception {
            String outcome = text(send("PUT", path, body), "outcome");
            System.out.println(name + " " + path + " " + body.getOrDefault("key", body.get("id")) + ": " + outcome);
            return outcome;
        }

        /** Retries while the outcome is unknown. That is safe, because the ledger remembers each key and id. */
        JsonObject send(String method, String path, Object body) throws Exception {
            var content = body == null ? BodyPublishers.noBody() : BodyPublishers.ofString(GSON.toJson(body));
            var request = HttpRequest.newBuilder(URI.create(System.getenv(name + "_URL") + path))
                    .header("Authorization", "Bearer " + System.getenv(name + "_TOKEN"))
                    .header("Content-Type", "application/json")
                    .method(method, content).timeout(Duration.ofSeconds(90)).build();
            for (int attempt = 1; attempt <= 60; attempt++, Thread.sleep(1000)) {
                try {
                    var response = HTTP.send(request, HttpResponse.BodyHandlers.ofString());
                    int status = response.statusCode();
                    if (status < 300) return GSON.fromJson(response.body(), JsonObject.class);
                    if (status < 500 && status != 429) throw new IllegalStateException(path + ": " + response.body());
                    System.err.println("retrying " + path + ": " + response.body());
                } catch (IOException error) {
                    System.err.println("retrying " + path + ": " + error);
                }
            }
            throw new IOException("the outcome of " + path + " is unknown; run the same command again");
        }
    }
}
