// Writes an invoice and reads it from a stream, with the JDK and Gson. It prints the outcomes, its time and the row.

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.*;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.*;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Instant;
import java.util.List;
import java.util.Map;

final class Invoice {
    static final String ID = "RE 2027/1#2+\u00fc";
    static final Gson GSON = new Gson();
    static final HttpClient HTTP = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    public static void main(String[] args) throws Exception {
        Instant now = Instant.now();
        // Gson writes this double as 1.2E7.
        double twelveMillion = 12_000_000;
        var row = Map.of("id", ID, "issued", now.toString(), "total", twelveMillion, "units", twelveMillion);
        var steps = List.of(Map.of("put", Map.of("container", "invoices", "rows", List.of(row))));
        var outcomes = List.of(
                put("/writes", Map.of("key", ID, "steps", steps)),
                put("/writes?key=" + URLEncoder.encode(ID, UTF_8), Map.of("steps", steps)));
        var report = Map.of("outcomes", outcomes, "sent_ms", now.toEpochMilli(), "row", firstRow());
        System.out.writeBytes(GSON.toJson(report).getBytes(UTF_8));
        System.out.flush();
    }

    static HttpRequest.Builder request(String path) {
        return HttpRequest.newBuilder(URI.create(System.getenv("URL") + path))
                .header("Authorization", "Bearer " + System.getenv("TOKEN"));
    }

    static String put(String path, Object body) throws Exception {
        var content = HttpRequest.BodyPublishers.ofString(GSON.toJson(body));
        var request = request(path).header("Content-Type", "application/json").PUT(content).build();
        for (int attempt = 0; attempt < 3; attempt++) {
            try {
                var response = HTTP.send(request, BodyHandlers.ofString());
                if (response.statusCode() != 200) throw new IllegalStateException(response.body());
                return GSON.fromJson(response.body(), JsonObject.class).get("outcome").getAsString();
            } catch (IOException error) {
                System.err.println("retrying: " + error);
            }
        }
        throw new IOException("the outcome is unknown");
    }

    static JsonElement firstRow() throws Exception {
        var request = request("/containers/invoices/changes?from=0").header("Accept", "text/event-stream").build();
        try (var lines = HTTP.send(request, BodyHandlers.ofLines()).body()) {
            for (String line : (Iterable<String>) lines::iterator) {
                if (!line.startsWith("data:")) continue;
                var page = GSON.fromJson(line.substring("data:".length()), JsonObject.class);
                for (JsonElement item : page.getAsJsonArray("data")) {
                    JsonObject change = item.getAsJsonObject();
                    if (change.get("kind").getAsString().equals("put")) return change.get("row");
                }
            }
        }
        throw new IOException("the stream has no row");
    }
}
