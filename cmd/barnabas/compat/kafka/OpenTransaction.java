import java.util.Map;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.serialization.StringSerializer;

/** Opens a transaction and keeps it open until killed: OpenTransaction ID TOPIC. */
public class OpenTransaction {
    public static void main(String[] args) throws Exception {
        var producer = new KafkaProducer<>(Map.of("bootstrap.servers", System.getenv("BOOTSTRAP"), "transactional.id", args[0]),
            new StringSerializer(), new StringSerializer());
        producer.initTransactions();
        producer.beginTransaction();
        producer.send(new ProducerRecord<>(args[1], "value")).get();
        System.out.println("open");
        Thread.sleep(Long.MAX_VALUE);
    }
}
