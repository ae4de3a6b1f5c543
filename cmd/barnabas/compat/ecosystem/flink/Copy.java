import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.functions.RichMapFunction;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.KafkaRecordSerializationSchema;
import org.apache.flink.connector.kafka.sink.KafkaSink;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.connector.kafka.source.enumerator.initializer.OffsetsInitializer;
import org.apache.flink.runtime.state.FunctionInitializationContext;
import org.apache.flink.runtime.state.FunctionSnapshotContext;
import org.apache.flink.streaming.api.checkpoint.CheckpointedFunction;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

/** Copies the topic "in" to "out" exactly once. Arguments: BROKER DIRECTORY [CHECKPOINT]. */
public class Copy {
    /**
     * Slows the job down until the file "full-speed" exists. Once the file "halt" exists, it ends
     * the JVM after a checkpoint is complete and before the sink is notified, and writes the
     * checkpoint's path to the file "restore". The next run must commit this one's transactions.
     */
    static class Throttle extends RichMapFunction<String, String> implements CheckpointedFunction {
        private final String directory;
        private long finalCheckpoint = -1;

        Throttle(String directory) {
            this.directory = directory;
        }

        @Override
        public void initializeState(FunctionInitializationContext context) {}

        @Override
        public void snapshotState(FunctionSnapshotContext context) {
            if (Files.exists(Path.of(directory, "halt"))) {
                finalCheckpoint = context.getCheckpointId();
            }
        }

        @Override
        public String map(String value) throws Exception {
            if (finalCheckpoint >= 0) {
                haltWhenComplete();
                finalCheckpoint = -1; // that checkpoint failed, so use the next
            }
            if (!Files.exists(Path.of(directory, "full-speed"))) {
                Thread.sleep(20);
            }
            return value;
        }

        /** Blocks the task's thread, which would deliver the notification to the chained sink. */
        private void haltWhenComplete() throws Exception {
            String job = getRuntimeContext().getJobInfo().getJobId().toString();
            Path checkpoint = Path.of(directory, "checkpoints", job, "chk-" + finalCheckpoint);
            for (int attempt = 0; attempt < 100; attempt++) {
                if (Files.exists(checkpoint.resolve("_metadata"))) {
                    Files.writeString(Path.of(directory, "restore"), checkpoint.toString());
                    Runtime.getRuntime().halt(0);
                }
                Thread.sleep(100);
            }
        }
    }

    public static void main(String[] args) throws Exception {
        String broker = args[0], directory = args[1];
        var config = new Configuration();
        for (String key : List.of("rest.address", "rest.bind-address", "jobmanager.bind-host",
                "taskmanager.bind-host", "taskmanager.host")) {
            config.setString(key, "127.0.0.1");
        }
        config.setString("rest.bind-port", "0");
        config.setString("execution.checkpointing.interval", "1s");
        config.setString("execution.checkpointing.dir", "file://" + directory + "/checkpoints");
        config.setString("execution.checkpointing.externalized-checkpoint-retention", "RETAIN_ON_CANCELLATION");
        if (args.length > 2) {
            config.setString("execution.state-recovery.path", "file://" + args[2]);
        }

        var source = KafkaSource.<String>builder()
                .setBootstrapServers(broker)
                .setTopics("in")
                .setGroupId("flink")
                .setStartingOffsets(OffsetsInitializer.earliest())
                .setValueOnlyDeserializer(new SimpleStringSchema())
                .build();
        var sink = KafkaSink.<String>builder()
                .setBootstrapServers(broker)
                .setRecordSerializer(KafkaRecordSerializationSchema.builder()
                        .setTopic("out")
                        .setValueSerializationSchema(new SimpleStringSchema())
                        .build())
                .setDeliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE)
                .setTransactionalIdPrefix("copy")
                .build();
        var environment = StreamExecutionEnvironment.createLocalEnvironment(2, config);
        environment.fromSource(source, WatermarkStrategy.noWatermarks(), "in").uid("in")
                .map(new Throttle(directory)).uid("throttle")
                .sinkTo(sink).uid("out");
        environment.execute("copy");
    }
}
