import java.io.PrintStream;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.coordinator.group.GroupConfig;
import org.apache.kafka.server.config.AbstractKafkaConfig;
import org.apache.kafka.server.config.DynamicBrokerConfig;
import org.apache.kafka.server.config.DynamicConfig;
import org.apache.kafka.server.metrics.ClientMetricsConfigs;
import org.apache.kafka.storage.internals.log.LogConfig;

/**
 * Prints the configs that Apache Kafka defines, one per line: scope, name, type, and for broker
 * configs the update mode ("per-broker", "cluster-wide" or "read-only"), "internal" for an
 * undocumented config, and =DEFAULT unless the default is null.
 */
public final class Configs {
    public static void main(String[] args) {
        PrintStream out = new PrintStream(System.out, false);
        Map<String, String> modes = DynamicBrokerConfig.dynamicConfigUpdateModes();
        Map<String, ConfigDef.ConfigKey> brokers = new TreeMap<>(AbstractKafkaConfig.CONFIG_DEF.configKeys());
        brokers.putAll(DynamicConfig.Broker.configKeys());
        for (ConfigDef.ConfigKey key : brokers.values()) {
            // Replication throttle rates are dynamic-only configs, so they have no update mode.
            String mode = AbstractKafkaConfig.CONFIG_DEF.configKeys().containsKey(key.name) ? "read-only" : "per-broker";
            out.println("broker " + key.name + " " + key.type + " " + modes.getOrDefault(key.name, mode)
                + (key.internalConfig ? " internal" : "") + defaultOf(key));
        }
        print(out, "topic", LogConfig.configKeys());
        print(out, "group", GroupConfig.CONFIG_DEF.configKeys());
        print(out, "client-metrics", ClientMetricsConfigs.configDef().configKeys());
        out.flush();
    }

    private static String defaultOf(ConfigDef.ConfigKey key) {
        boolean isNull = !key.hasDefault() || key.defaultValue == null;
        return isNull ? "" : " =" + ConfigDef.convertToString(key.defaultValue, key.type);
    }

    private static void print(PrintStream out, String whose, Map<String, ConfigDef.ConfigKey> keys) {
        for (ConfigDef.ConfigKey key : new TreeMap<>(keys).values()) {
            out.println(whose + " " + key.name + " " + key.type);
        }
    }
}
