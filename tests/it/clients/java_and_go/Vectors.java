import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;

/** Prints what TokenClient makes of the vectors: each signature, then each BatchList. Key N is in the files N.*. */
final class Vectors {
    public static void main(String[] args) throws Exception {
        var vectors = TokenClient.Json.parse(Files.readAllBytes(Path.of(args[0])));
        for (var vector : vectors.get("signatures").items()) {
            System.out.println(signer(vector).sign(TokenClient.HEX.parseHex(vector.get("message_hex").text())));
        }
        for (var batch : vectors.get("batches").items()) {
            var transactions = new ArrayList<TokenClient.Transaction>();
            for (var vector : batch.get("transactions").items()) {
                var header = vector.get("header");
                var draft = new TokenClient.Draft(
                        header.get("family_name").text(),
                        header.get("family_version").text(),
                        header.get("inputs").texts(),
                        header.get("outputs").texts(),
                        header.get("dependencies").texts(),
                        header.get("nonce").text(),
                        TokenClient.HEX.parseHex(vector.get("payload_hex").text()));
                transactions.add(draft.sign(signer(vector), signer(batch).publicKey()));
            }
            System.out.println(TokenClient.HEX.formatHex(TokenClient.Batch.sign(signer(batch), transactions).list()));
        }
    }

    private static TokenClient.Key signer(TokenClient.Json vector) throws Exception {
        return TokenClient.Key.load(Path.of(vector.get("signer").text() + ".priv"));
    }
}
