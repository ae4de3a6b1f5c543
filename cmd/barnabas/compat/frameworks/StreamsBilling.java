import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Consumed;

/** Writes an invoice for each order with Kafka Streams. The argument is "defaults", "ordered" or "exactly-once". */
public class StreamsBilling {
    public static void main(String[] arguments) {
        var configs = new Properties();
        configs.put("application.id", "billing");
        configs.put("bootstrap.servers", System.getenv("KAFKA_BOOTSTRAP_SERVERS"));
        configs.put("state.dir", System.getenv("BARNABAS_INSTANCE_DIR"));
        if (arguments[0].equals("exactly-once")) {
            configs.put("processing.guarantee", "exactly_once_v2");
        } else if (arguments[0].equals("ordered")) {
            configs.put("max.in.flight.requests.per.connection", "1");
        }
        var builder = new StreamsBuilder();
        builder.stream("orders", Consumed.with(Serdes.String(), Serdes.String())).to("invoices");
        var streams = new KafkaStreams(builder.build(), configs);
        Runtime.getRuntime().addShutdownHook(new Thread(streams::close));
        streams.start();
    }
}
