import java.util.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.*;

/**
 * Commits offsets for partition 0 of the topic "plain": 40 for the group "reader", and 50, in a
 * transaction, for the group "processor".
 *
 *   Usage: Offsets ADDRESS
 */
public class Offsets {
    public static void main(String[] args) {
        var plain = new TopicPartition("plain", 0);
        Map<String, Object> all = Map.of("bootstrap.servers", args[0], "enable.auto.commit", false);
        for (var group : List.of("reader", "processor")) {
            var settings = new HashMap<>(all);
            settings.put("group.id", group);
            try (var c = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
                c.assign(List.of(plain));
                c.commitSync(Map.of(plain, new OffsetAndMetadata(40, "by " + group)));
            }
        }
        var settings = new HashMap<>(all);
        settings.put("transactional.id", "processor");
        try (var p = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            p.initTransactions();
            for (long offset : new long[] {50, 60}) {
                p.beginTransaction();
                p.sendOffsetsToTransaction(Map.of(plain, new OffsetAndMetadata(offset)), new ConsumerGroupMetadata("processor"));
                if (offset == 50) p.commitTransaction(); else p.abortTransaction();
            }
        }
    }
}
