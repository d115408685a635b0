// Asks risknet before each authorization. It needs Java 17 and Gson (in Debian libgoogle-gson-java).
//
//     echo T-1 9900 0102/4711 | java -cp /usr/share/java/gson.jar Check.java TLS NODE [NODE]
//
// TLS is a directory with ca.pem, tls.pem and tls.key. NODE is the address of a node of your
// institution (listen.http). Each line of the input is a payment: transaction id, amount in fen,
// merchant. docs/integrate/ says what else to send, and what each answer asks of you.

import com.google.gson.Gson;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.spec.PKCS8EncodedKeySpec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Scanner;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManagerFactory;

public class Check {
    /** How long an authorization can wait for one node. */
    static final Duration DEADLINE = Duration.ofSeconds(1);

    /** What an authorization needs of the answer; api/risknet/v1/check.proto has all of it. */
    record Answer(String advice, String settlement, String payerWarning, String responseCode, String decisionId, boolean stale, boolean unenforced) {}

    record Failure(String code, String message) {}

    /** The question is wrong, or the certificate may not ask it. Other nodes would say the same. */
    static class Refused extends Exception {
        Refused(String message) {
            super(message);
        }
    }

    static class Node {
        final String address;
        final Path tls;
        private HttpClient client;
        private FileTime written;

        Node(String address, Path tls) {
            this.address = address;
            this.tls = tls;
        }

        /** The first connection of a JVM takes longer than an authorization can wait. */
        void warmUp() throws IOException, GeneralSecurityException, InterruptedException {
            client().send(request("/livez").timeout(Duration.ofSeconds(10)).build(), BodyHandlers.discarding());
        }

        Answer check(Object question) throws IOException, GeneralSecurityException, InterruptedException, Refused {
            var request = request("/risknet.v1.Checks/Check")
                    .timeout(DEADLINE)
                    .header("Content-Type", "application/json")
                    .POST(HttpRequest.BodyPublishers.ofString(new Gson().toJson(question)));
            var response = client().send(request.build(), BodyHandlers.ofString());
            if (response.statusCode() != 200) {
                var failure = new Gson().fromJson(response.body(), Failure.class);
                if (response.statusCode() == 400 || response.statusCode() == 403) {
                    throw new Refused(failure.message());
                }
                throw new IOException(failure.message());
            }
            return new Gson().fromJson(response.body(), Answer.class);
        }

        private HttpRequest.Builder request(String path) {
            return HttpRequest.newBuilder(URI.create("https://" + address + path));
        }

        /** A client reads its certificate once, so a new one needs a new client, but no restart. */
        private synchronized HttpClient client() throws IOException, GeneralSecurityException {
            var now = Files.getLastModifiedTime(tls.resolve("tls.pem"));
            if (!now.equals(written)) {
                client = HttpClient.newBuilder().proxy(HttpClient.Builder.NO_PROXY).sslContext(context(tls)).build();
                written = now;
            }
            return client;
        }
    }

    static SSLContext context(Path tls) throws IOException, GeneralSecurityException {
        var store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        for (var authority : certificates(tls.resolve("ca.pem"))) {
            store.setCertificateEntry("ca-" + store.size(), authority);
        }
        var own = certificates(tls.resolve("tls.pem")).toArray(new Certificate[0]);
        var pem = Files.readString(tls.resolve("tls.key")).replaceAll("-----.*-----|\\s", "");
        var key = KeyFactory.getInstance(own[0].getPublicKey().getAlgorithm())
                .generatePrivate(new PKCS8EncodedKeySpec(Base64.getDecoder().decode(pem)));
        store.setKeyEntry("own", key, new char[0], own);

        var keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        keys.init(store, new char[0]);
        var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(store);
        var context = SSLContext.getInstance("TLSv1.3");
        context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
        return context;
    }

    static Collection<? extends Certificate> certificates(Path file) throws IOException, GeneralSecurityException {
        try (InputStream in = Files.newInputStream(file)) {
            return CertificateFactory.getInstance("X.509").generateCertificates(in);
        }
    }

    /** The answer of the first node that gives one, else null. */
    static Answer check(List<Node> nodes, Object question) throws InterruptedException, Refused {
        for (var node : List.copyOf(nodes)) {
            try {
                return node.check(question);
            } catch (IOException | GeneralSecurityException error) {
                System.out.println(explain(node, error));
                nodes.add(nodes.remove(0)); // the next payment begins with a node that answers
            }
        }
        return null;
    }

    static String explain(Node node, Exception error) {
        var refused = error instanceof SSLException && error.getMessage().contains("alert");
        return node.address + ": " + (refused
                ? "it refuses the certificate " + node.tls.resolve("tls.pem") + ", which may be revoked, expired or of another CA, or have too many connections"
                : error);
    }

    static String describe(Answer answer) {
        if (answer == null) {
            return "step_up, because no node has answered"; // no answer is never an allow
        }
        return answer.advice + ", response code " + answer.responseCode + ", decision " + answer.decisionId
                + (answer.settlement != null ? "; the payee's money: " + answer.settlement : "") // whatever the advice is
                + (answer.payerWarning != null ? "; tell the payer: " + answer.payerWarning : "")
                + (answer.stale ? "; the node has lost touch with the others" : "")
                + (answer.unenforced ? "; your institution is not in production yet or is suspended: ignore this answer" : "");
    }

    public static void main(String[] args) throws InterruptedException {
        var nodes = new ArrayList<Node>();
        for (var address : List.of(args).subList(1, args.length)) {
            var node = new Node(address, Path.of(args[0]));
            nodes.add(node);
            try {
                node.warmUp();
            } catch (IOException | GeneralSecurityException error) {
                System.out.println(explain(node, error));
            }
        }
        for (var in = new Scanner(System.in); in.hasNext(); ) {
            String transaction = in.next();
            long fen = in.nextLong();
            String merchant = in.next();
            var question = Map.of(
                    "payment", Map.of("transactionId", transaction, "amount", fen, "currency", "CNY"),
                    "subjects", List.of(Map.of("role", "payee", "kind", "merchant", "value", merchant)));
            String verdict;
            try {
                verdict = describe(check(nodes, question));
            } catch (Refused error) {
                verdict = "step_up, because the node refuses the question: " + error.getMessage();
            }
            System.out.println(transaction + ": " + verdict);
        }
    }
}
