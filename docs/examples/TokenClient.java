// A client for the contract of docs/start/first-contract.md. It needs JDK 17 or later, and no library.
//
//   java TokenClient.java URL pay KEY.priv TO AMOUNT   pays, and makes the key if there is none
//   java TokenClient.java URL balance PUBLIC_KEY       queries the contract
//   java TokenClient.java URL follow [POSITION]        prints its events, by default from the first block
//
// For a node with a login, put the token into the variable API_TOKEN. docs/build/clients.md explains the steps.

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPairGenerator;
import java.security.MessageDigest;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.interfaces.EdECPrivateKey;
import java.security.spec.EdECPrivateKeySpec;
import java.security.spec.NamedParameterSpec;
import java.security.spec.X509EncodedKeySpec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;

public final class TokenClient {
    static final String CONTRACT = "token";
    static final String VERSION = "1.0";
    static final HexFormat HEX = HexFormat.of();

    public static void main(String[] args) throws Exception {
        String command = args.length > 1 ? args[1] : "";
        String token = trimmed(System.getenv().getOrDefault("API_TOKEN", ""));
        try {
            if (command.equals("pay") && args.length == 5) {
                pay(new Node(args[0], token), Path.of(args[2]), args[3], new BigInteger(args[4]));
            } else if (command.equals("balance") && args.length == 3) {
                printBalance(new Node(args[0], token), args[2]);
            } else if (command.equals("follow") && args.length <= 3) {
                String position = args.length == 3 ? args[2] : "";
                new Node(args[0], token).follow("contract/" + CONTRACT + "/*", position, block -> {
                    printEvents(block);
                    // Store the position in one transaction with what you make of the events.
                    System.out.println("position " + block.get("position").text());
                });
            } else {
                throw new Failure(
                        "expected URL, then: pay KEY.priv TO AMOUNT | balance PUBLIC_KEY | follow [POSITION]");
            }
        } catch (Failure | IOException | GeneralSecurityException | IllegalArgumentException error) {
            System.err.println("error: " + describe(error));
            System.exit(1);
        }
    }

    static void pay(Node node, Path keyFile, String to, BigInteger amount) throws Exception {
        if (!keyFile.toString().endsWith(".priv")) {
            throw new Failure("the name of the key file must end in .priv");
        }
        Key key = Files.exists(keyFile) ? Key.load(keyFile) : Key.create(keyFile);
        String call = "{\"transfer\": {\"to\": " + Json.quote(to) + ", \"amount\": " + amount + "}}";
        Batch batch = node.prepare(key, CONTRACT, VERSION, call.getBytes(UTF_8));
        // To survive a crash, store the batch here, and commit the same one afterwards. A new one would pay again.
        List<Json> receipts = node.commit(batch);
        System.out.println("COMMITTED " + batch.id());
        receipts.forEach(TokenClient::printEvents);
        printBalance(node, key.publicKey());
    }

    static void printBalance(Node node, String owner) throws IOException {
        Json simulation = node.simulate(owner, CONTRACT, VERSION, "{\"balance\": {}}".getBytes(UTF_8));
        Json answer = Json.parse(Base64.getDecoder().decode(simulation.get("data").first().text()));
        System.out.println("balance " + answer.integer());
    }

    static void printEvents(Json receiptOrBlock) {
        for (Json event : receiptOrBlock.get("events").items()) {
            var line = new StringBuilder("event " + event.get("event_type").text());
            for (Json attribute : event.get("attributes").items()) {
                line.append(" " + attribute.get("key").text() + "=" + attribute.get("value").text());
            }
            System.out.println(line);
        }
    }

    /** Editors on Windows add a byte order mark and CRLF. */
    static String trimmed(String text) {
        return text.replaceFirst("^\uFEFF", "").strip();
    }

    /** The messages of Java's own exceptions, such as a bare file name, need their class. */
    static String describe(Exception error) {
        return error instanceof Failure || error instanceof NodeError ? error.getMessage() : error.toString();
    }

    /** An error that trying again does not cure. */
    static final class Failure extends RuntimeException {
        private static final long serialVersionUID = 1;

        Failure(String message) {
            super(message);
        }
    }

    /** An error that the node, or a proxy in front of it, has answered with. */
    static final class NodeError extends IOException {
        private static final long serialVersionUID = 1;
        final int status;

        NodeError(int status, Json error) {
            super(error.has("code")
                    ? "HTTP " + status + ", code " + error.get("code").text() + ": " + error.get("message").text()
                    : "HTTP " + status);
            this.status = status;
        }

        static boolean isRefusal(IOException error) {
            return error instanceof NodeError it && it.status < 500 && it.status != 408 && it.status != 429;
        }
    }

    /** A node's REST interface, for one thread at a time. Java reuses a connection whose answer was read to its end. */
    static final class Node {
        private static final Duration CALL_VALID = Duration.ofMinutes(5);
        private static final Duration BELIEVED_AHEAD = Duration.ofDays(3);
        private static final Duration PATIENCE = Duration.ofMinutes(1);

        private final String url;
        private final String token;
        private String networkId;
        /** Behind a load balancer, this makes a read wait for the last write. */
        private String after = "";

        Node(String url, String token) {
            if (!url.matches("https?://.+")) {
                throw new Failure("the URL must begin with http:// or https://");
            }
            boolean isLocal = Arrays.asList("localhost", "127.0.0.1", "[::1]").contains(URI.create(url).getHost());
            if (!token.isEmpty() && !url.startsWith("https") && !isLocal) {
                throw new Failure("a token goes to another machine only over https");
            }
            this.url = url.replaceAll("/$", "");
            this.token = token;
        }

        /** Executes a call without any effect. That is a query, and tells what a real call must declare. */
        Json simulate(String signer, String family, String version, byte[] payload) throws IOException {
            String encoded = Base64.getEncoder().encodeToString(payload);
            String body = "{\"signer\": %s, \"family\": %s, \"version\": %s, \"payload\": \"%s\"}"
                    .formatted(Json.quote(signer), Json.quote(family), Json.quote(version), encoded);
            Json simulation = ask("/simulate" + after, "application/json", body.getBytes(UTF_8)).get("data");
            if (simulation.has("rejection")) {
                throw new Failure("the call would be rejected: " + simulation.get("rejection").get("message").text());
            }
            return simulation;
        }

        /** Simulates a call and signs it, for this network and with a deadline. */
        Batch prepare(Key key, String family, String version, byte[] payload)
                throws IOException, GeneralSecurityException {
            if (networkId == null) {
                networkId = get("/status").get("data").get("node").get("network_id").text();
            }
            Json simulation = simulate(key.publicKey(), family, version, payload);
            long clock = System.currentTimeMillis();
            long chainTime = Math.max(clock, simulation.get("time_ms").integer().longValueExact());
            // A node that lies about the time could keep the call, and post it much later.
            if (chainTime - clock > BELIEVED_AHEAD.toMillis()) {
                throw new Failure("the chain's time is more than 3 days ahead of this machine's clock");
            }
            long until = chainTime + CALL_VALID.toMillis();
            String nonce = "dgt-network:" + networkId + ":until=" + until + ":" + UUID.randomUUID();
            List<String> inputs = simulation.get("inputs").texts();
            List<String> outputs = simulation.get("outputs").texts();
            var draft = new Draft(family, version, inputs, outputs, List.of(), nonce, payload);
            return Batch.sign(key, List.of(draft.sign(key, key.publicKey())));
        }

        /** Posts a batch, waits for it, and returns its receipts. However often it is posted, it commits once. */
        List<Json> commit(Batch batch) throws IOException, InterruptedException {
            long began = System.nanoTime();
            boolean isPending = false;
            for (boolean isFirst = true; ; isFirst = false) {
                String problem;
                boolean isRefused = false;
                try {
                    Json answer = Json.NULL;
                    if (!isPending) {
                        answer = ask("/batches?verdict=10&receipts=true", "application/octet-stream", batch.list());
                        isFirst = false;
                    }
                    // An older node answers a post at once, without a status.
                    if (!answer.has("data")) {
                        answer = get("/batch_statuses?wait=10&receipts=true&id=" + batch.id());
                    }
                    Json status = answer.get("data").first();
                    String verdict = status.get("status").text();
                    if (verdict.equals("COMMITTED")) {
                        after = "?after=" + batch.id();
                        String path = "/receipts" + after + "&id=" + String.join(",", batch.transactionIds());
                        return (status.has("receipts") ? status.get("receipts") : get(path).get("data")).items();
                    }
                    if (verdict.equals("INVALID")) {
                        Json culprit = status.get("invalid_transactions").first();
                        throw new Failure("rejected: " + culprit.get("message").text());
                    }
                    // With UNKNOWN, the node has lost the batch, so it is posted again.
                    isPending = verdict.equals("PENDING");
                    problem = (verdict + " " + status.get("reason").text()).strip();
                } catch (IOException error) {
                    isRefused = NodeError.isRefusal(error);
                    // Only a refusal of the first post shows that no node has the batch.
                    if (isRefused && isFirst) {
                        throw error;
                    }
                    isPending = false;
                    problem = describe(error);
                }
                if (isRefused || System.nanoTime() - began > PATIENCE.toNanos()) {
                    throw new Failure("the outcome of batch " + batch.id() + " is unknown: " + problem);
                }
                pause(problem);
            }
        }

        /** Hands over the events of each block after `position`, once and in order. It ends only with an error. */
        void follow(String select, String position, Consumer<Json> handle) throws IOException, InterruptedException {
            while (true) {
                String path = "/events?select=" + URLEncoder.encode(select, UTF_8)
                        + (position.isEmpty() ? "&from=0" : "&position=" + URLEncoder.encode(position, UTF_8));
                try (var lines = new BufferedReader(new InputStreamReader(open(path, null, null), UTF_8))) {
                    String data = "";
                    for (String line; (line = lines.readLine()) != null; ) {
                        if (line.equals("event: block-commit")) {
                            throw new Failure("events need a node of version 0.3.0 or later");
                        } else if (line.startsWith("data: ")) {
                            data = line.substring("data: ".length());
                        } else if (line.isEmpty() && !data.isEmpty()) {
                            // Only the empty line shows that the message was not cut off.
                            Json block = Json.parse(data.getBytes(UTF_8));
                            data = "";
                            // Each stream begins by confirming the position.
                            if (!block.get("position").text().equals(position)) {
                                handle.accept(block);
                                position = block.get("position").text();
                            }
                        }
                    }
                    // A node ends every stream after some minutes.
                    Thread.sleep(100);
                } catch (IOException error) {
                    if (NodeError.isRefusal(error)) {
                        throw error;
                    }
                    pause(describe(error));
                }
            }
        }

        Json get(String path) throws IOException {
            return ask(path, null, null);
        }

        Json ask(String path, String type, byte[] body) throws IOException {
            try (InputStream answer = open(path, type, body)) {
                return Json.parse(answer.readAllBytes());
            }
        }

        /** Unlike HttpClient, HttpURLConnection can time out in the middle of a stream. */
        private InputStream open(String path, String type, byte[] body) throws IOException {
            var request = (HttpURLConnection) URI.create(url + path).toURL().openConnection();
            request.setConnectTimeout(10_000);
            // An idle stream has a comment at least every 20 s.
            request.setReadTimeout(45_000);
            request.setInstanceFollowRedirects(false);
            request.setRequestProperty("Accept", "*/*");
            if (!token.isEmpty()) {
                request.setRequestProperty("Authorization", "Bearer " + token);
            }
            if (body != null) {
                request.setRequestProperty("Content-Type", type);
                request.setDoOutput(true);
                if (path.startsWith("/batches")) {
                    // Otherwise Java may repeat the post unnoticed, and `commit` must know which one is the first.
                    request.setFixedLengthStreamingMode(body.length);
                }
                request.getOutputStream().write(body);
            }
            int status = request.getResponseCode();
            if (status / 100 == 2) {
                return request.getInputStream();
            }
            Json error;
            try (InputStream answer = request.getErrorStream()) {
                error = answer == null ? Json.NULL : Json.parse(answer.readAllBytes()).get("error");
            } catch (IOException notJson) {
                error = Json.NULL;
            }
            throw new NodeError(status, error);
        }

        private static void pause(String problem) throws InterruptedException {
            System.err.println("trying again: " + problem);
            Thread.sleep(500);
        }
    }

    /** An ed25519 key, in the files of `dgt keygen`: NAME.priv and NAME.pub, each with one line of hex. */
    record Key(PrivateKey secret, String publicKey) {
        /** What X.509 puts before the 32 bytes of a public key. */
        private static final String X509_PREFIX = "302a300506032b6570032100";

        static Key create(Path file) throws IOException, GeneralSecurityException {
            var pair = KeyPairGenerator.getInstance("Ed25519").generateKeyPair();
            String publicKey = HEX.formatHex(pair.getPublic().getEncoded()).substring(X509_PREFIX.length());
            Files.writeString(Files.createFile(publicFile(file)), publicKey + "\n");
            if (file.getFileSystem().supportedFileAttributeViews().contains("posix")) {
                var onlyOwner = PosixFilePermissions.fromString("rw-------");
                Files.createFile(file, PosixFilePermissions.asFileAttribute(onlyOwner));
            }
            byte[] seed = ((EdECPrivateKey) pair.getPrivate()).getBytes().orElseThrow();
            Files.writeString(file, HEX.formatHex(seed) + "\n");
            System.err.println("made a new key: " + file);
            return new Key(pair.getPrivate(), publicKey);
        }

        static Key load(Path file) throws IOException, GeneralSecurityException {
            String seed = trimmed(Files.readString(file));
            String publicKey = trimmed(Files.readString(publicFile(file)));
            if (seed.matches("[0-9a-f]{64}") && publicKey.matches("[0-9a-f]{64}")) {
                var keys = KeyFactory.getInstance("Ed25519");
                var secret = new EdECPrivateKeySpec(NamedParameterSpec.ED25519, HEX.parseHex(seed));
                var key = new Key(keys.generatePrivate(secret), publicKey);
                // Java does not derive a public key from a private one, so a signature shows that they belong together.
                var verifier = Signature.getInstance("Ed25519");
                verifier.initVerify(keys.generatePublic(new X509EncodedKeySpec(HEX.parseHex(X509_PREFIX + publicKey))));
                verifier.update(new byte[1]);
                if (verifier.verify(HEX.parseHex(key.sign(new byte[1])))) {
                    return key;
                }
            }
            throw new Failure(file + " and " + publicFile(file) + " are not a pair of ed25519 keys");
        }

        private static Path publicFile(Path file) {
            return Path.of(file.toString().replaceAll("\\.priv$", "") + ".pub");
        }

        String sign(byte[] message) throws GeneralSecurityException {
            var signer = Signature.getInstance("Ed25519");
            signer.initSign(secret);
            signer.update(message);
            return HEX.formatHex(signer.sign());
        }
    }

    /** A transaction that is not signed yet. */
    record Draft(String family, String version, List<String> inputs, List<String> outputs, List<String> dependencies,
            String nonce, byte[] payload) {
        /** `batcher` is the public key that will sign the batch. */
        Transaction sign(Key key, String batcher) throws GeneralSecurityException {
            String hash = HEX.formatHex(MessageDigest.getInstance("SHA-512").digest(payload));
            byte[] header = new Message().text(1, batcher).texts(2, dependencies).text(3, family).text(4, version)
                    .texts(5, inputs).text(6, nonce).texts(7, outputs).text(9, hash).text(10, key.publicKey()).encode();
            String id = key.sign(header);
            return new Transaction(id, new Message().bytes(1, header).text(2, id).bytes(3, payload).encode());
        }
    }

    record Transaction(String id, byte[] encoded) {}

    /** Transactions that take effect together or not at all. `list` is a BatchList with this one batch. */
    record Batch(String id, List<String> transactionIds, byte[] list) {
        static Batch sign(Key key, List<Transaction> transactions) throws GeneralSecurityException {
            List<String> ids = transactions.stream().map(Transaction::id).toList();
            byte[] header = new Message().text(1, key.publicKey()).texts(2, ids).encode();
            String id = key.sign(header);
            Message batch = new Message().bytes(1, header).text(2, id);
            transactions.forEach(transaction -> batch.bytes(3, transaction.encoded()));
            return new Batch(id, ids, new Message().bytes(1, batch.encode()).encode());
        }
    }

    /** Writes protobuf. A client needs only fields that have a length, with numbers below 16. */
    static final class Message {
        private final ByteArrayOutputStream out = new ByteArrayOutputStream();

        Message bytes(int number, byte[] value) {
            return value.length == 0 ? this : item(number, value);
        }

        Message text(int number, String value) {
            return bytes(number, value.getBytes(UTF_8));
        }

        Message texts(int number, List<String> values) {
            values.forEach(value -> item(number, value.getBytes(UTF_8)));
            return this;
        }

        byte[] encode() {
            return out.toByteArray();
        }

        private Message item(int number, byte[] value) {
            out.write(number << 3 | 2);
            int length = value.length;
            for (; length > 0x7f; length >>= 7) {
                out.write(length & 0x7f | 0x80);
            }
            out.write(length);
            out.writeBytes(value);
            return this;
        }
    }

    /**
     * A JSON value. The JDK has no parser; an application would use its own, and must keep numbers out of `double`.
     * A node leaves out some empty fields, so a missing one reads as empty.
     */
    record Json(Object value) {
        static final Json NULL = new Json(null);

        Json get(String name) {
            return value instanceof Map<?, ?> fields ? new Json(fields.get(name)) : NULL;
        }

        boolean has(String name) {
            return get(name).value != null;
        }

        List<Json> items() {
            return value instanceof List<?> items ? items.stream().map(Json::new).toList() : List.of();
        }

        Json first() {
            return items().stream().findFirst().orElse(NULL);
        }

        String text() {
            return value == null ? "" : value.toString();
        }

        List<String> texts() {
            return items().stream().map(Json::text).toList();
        }

        /** A node writes most 64-bit integers as strings, and a contract as numbers. */
        BigInteger integer() {
            return new BigInteger(text());
        }

        static String quote(String text) {
            var quoted = new StringBuilder("\"");
            for (char c : text.toCharArray()) {
                quoted.append(c < ' ' || c == '"' || c == '\\' ? "\\u%04x".formatted((int) c) : c);
            }
            return quoted.append('"').toString();
        }

        /** Throws an IOException, because an answer that was cut off is one more failure of the connection. */
        static Json parse(byte[] text) throws IOException {
            try {
                return new Json(new Parser(new String(text, UTF_8)).value());
            } catch (IndexOutOfBoundsException | IllegalArgumentException error) {
                throw new IOException("the answer is not JSON", error);
            }
        }
    }

    static final class Parser {
        private final String text;
        private int at;

        Parser(String text) {
            this.text = text;
        }

        Object value() {
            if (take("{")) {
                var fields = new HashMap<Object, Object>();
                for (; !take("}"); take(",")) {
                    Object name = value();
                    take(":");
                    fields.put(name, value());
                }
                return fields;
            }
            if (take("[")) {
                var items = new ArrayList<Object>();
                for (; !take("]"); take(",")) {
                    items.add(value());
                }
                return items;
            }
            if (take("\"")) {
                return string();
            }
            return take("null") ? null : take("true") ? Boolean.TRUE : take("false") ? Boolean.FALSE : number();
        }

        private BigDecimal number() {
            int start = at;
            while (at < text.length() && "+-.0123456789Ee".indexOf(text.charAt(at)) >= 0) {
                at++;
            }
            return new BigDecimal(text.substring(start, at));
        }

        private String string() {
            var string = new StringBuilder();
            for (char c; (c = text.charAt(at++)) != '"'; string.append(c)) {
                if (c == '\\') {
                    char kind = text.charAt(at++);
                    c = kind == 'u'
                            ? (char) HexFormat.fromHexDigits(text, at, at += 4)
                            : "\"\\/\b\f\n\r\t".charAt("\"\\/bfnrt".indexOf(kind));
                }
            }
            return string.toString();
        }

        private boolean take(String word) {
            while (Character.isWhitespace(text.charAt(at))) {
                at++;
            }
            boolean isNext = text.startsWith(word, at);
            at += isNext ? word.length() : 0;
            return isNext;
        }
    }
}
