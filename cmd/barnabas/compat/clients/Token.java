import java.nio.file.*;
import java.security.*;
import java.security.interfaces.ECPublicKey;
import java.security.spec.ECGenParameterSpec;
import java.util.*;
import java.util.concurrent.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.common.errors.SaslAuthenticationException;

/**
 * Authenticates Apache Kafka's Java client with an OAUTHBEARER token from a file.
 *
 *   Token make DIR          writes keys.json, token, and late (an expired token)
 *   Token ask DIR FILE      connects with each token, using the client config in FILE
 */
public class Token {
    public static void main(String[] args) throws Exception {
        Path folder = Path.of(args[1]).toAbsolutePath();
        if (args[0].equals("make")) {
            make(folder);
            return;
        }
        System.setProperty("org.apache.kafka.sasl.oauthbearer.allowed.urls", folder.resolve("token").toUri() + "," + folder.resolve("late").toUri());
        System.setProperty("org.apache.kafka.sasl.oauthbearer.allowed.files", folder.resolve("token") + "," + folder.resolve("late"));
        var p = new Properties();
        try (var in = Files.newInputStream(Path.of(args[2]))) { p.load(in); }
        p.put("sasl.mechanism", "OAUTHBEARER");
        p.put("sasl.jaas.config", "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required;");
        p.put("sasl.login.callback.handler.class", "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler");
        p.put("sasl.oauthbearer.token.endpoint.url", folder.resolve("token").toUri().toString());
        try (var admin = Admin.create(p)) {
            admin.listTopics().names().get(20, TimeUnit.SECONDS);
        }
        p.put("sasl.oauthbearer.token.endpoint.url", folder.resolve("late").toUri().toString());
        try (var admin = Admin.create(p)) {
            admin.listTopics().names().get(20, TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            if (e.getCause() instanceof SaslAuthenticationException && e.getMessage().contains("expired")) {
                System.out.println("Java's client authenticates with a token, and an expired one is rejected");
                return;
            }
            throw e;
        }
        throw new IllegalStateException("an expired token was accepted");
    }

    static void make(Path folder) throws Exception {
        var generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(new ECGenParameterSpec("secp256r1"));
        KeyPair pair = generator.generateKeyPair();
        var point = ((ECPublicKey) pair.getPublic()).getW();
        Files.writeString(folder.resolve("keys.json"), "{\"keys\":[{\"kty\":\"EC\",\"use\":\"sig\",\"kid\":\"one\",\"crv\":\"P-256\",\"x\":\"" +
            encode(bytes(point.getAffineX())) + "\",\"y\":\"" + encode(bytes(point.getAffineY())) + "\"}]}");
        long now = System.currentTimeMillis() / 1000;
        Files.writeString(folder.resolve("token"), sign(pair, now, now + 3600));
        Files.writeString(folder.resolve("late"), sign(pair, now - 7200, now - 3600));
    }

    static String sign(KeyPair pair, long issued, long expires) throws Exception {
        String text = encode("{\"alg\":\"ES256\",\"kid\":\"one\"}".getBytes()) + "." +
            encode(("{\"iss\":\"us\",\"aud\":\"kafka\",\"sub\":\"shop\",\"iat\":" + issued + ",\"exp\":" + expires + "}").getBytes());
        var signature = Signature.getInstance("SHA256withECDSAinP1363Format");
        signature.initSign(pair.getPrivate());
        signature.update(text.getBytes());
        return text + "." + encode(signature.sign());
    }

    static byte[] bytes(java.math.BigInteger n) {
        byte[] raw = n.toByteArray(), all = new byte[32];
        int length = Math.min(raw.length, 32);
        System.arraycopy(raw, raw.length - length, all, 32 - length, length);
        return all;
    }

    static String encode(byte[] p) { return Base64.getUrlEncoder().withoutPadding().encodeToString(p); }
}
