import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Properties;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.security.token.delegation.DelegationToken;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Commits transactions with the Kerberos login in a properties file until the producer has
 * re-authenticated. Then it logs in with a delegation token, as the workers of a Spark job do.
 */
public class Client {
    public static void main(String[] args) throws Exception {
        var config = new Properties();
        try (var in = Files.newInputStream(Path.of(args[0]))) { config.load(in); }
        config.put("bootstrap.servers", args[1]);
        DelegationToken token;
        try (var admin = Admin.create(config)) {
            token = admin.createDelegationToken().delegationToken().get();
        }
        config.put("transactional.id", "java");
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            producer.initTransactions();
            long deadline = System.nanoTime() + 60_000_000_000L;
            do {
                if (System.nanoTime() > deadline) throw new IllegalStateException("the producer did not re-authenticate");
                producer.beginTransaction();
                producer.send(new ProducerRecord<>("greetings", "Java"));
                producer.commitTransaction();
                Thread.sleep(200);
            } while (!hasReauthenticated(producer));
        }
        config.put("sasl.mechanism", "SCRAM-SHA-256");
        config.put("sasl.jaas.config", "org.apache.kafka.common.security.scram.ScramLoginModule required tokenauth=true username=\""
            + token.tokenInfo().tokenId() + "\" password=\"" + token.hmacAsBase64String() + "\";");
        try (var admin = Admin.create(config)) {
            System.out.println(token.tokenInfo().owner() + " " + admin.listTopics().names().get());
        }
    }

    static boolean hasReauthenticated(KafkaProducer<?, ?> producer) {
        return producer.metrics().values().stream()
            .anyMatch(m -> m.metricName().name().equals("successful-reauthentication-total") && (double) m.metricValue() > 0);
    }
}
