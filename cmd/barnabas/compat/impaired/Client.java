import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** The Java producer and consumer of measure.py. */
public final class Client {
    private Client() {}

    public static void main(String[] args) throws InterruptedException {
        new Thread(() -> consume(args[0], args[1], args[2])).start();
        Map<String, Object> config = Map.of("bootstrap.servers", args[0]);
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            for (int n = 0; ; n++) {
                String value = Integer.toString(n);
                producer.send(new ProducerRecord<>(args[1], value), (metadata, error) -> {
                    if (error == null) {
                        System.out.println("wrote " + value);
                    }
                });
                Thread.sleep(200);
            }
        }
    }

    private static void consume(String servers, String topic, String group) {
        Map<String, Object> config = Map.of("bootstrap.servers", servers, "group.id", group, "auto.offset.reset", "earliest");
        try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(topic));
            while (true) {
                consumer.poll(Duration.ofSeconds(1)).forEach(r -> System.out.println("read " + r.value()));
            }
        }
    }
}
