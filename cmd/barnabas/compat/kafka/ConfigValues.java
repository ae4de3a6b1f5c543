import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Properties;
import java.util.stream.Collectors;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.server.config.AbstractKafkaConfig;
import org.apache.kafka.storage.internals.log.LogConfig;

/**
 * Prints a table of config values with the results of Apache Kafka's parser. Each row of the file
 * has a type or a config's name, and a quoted input, separated by a tab. A third column is replaced
 * by the result. A config's validator applies too.
 */
public final class ConfigValues {
    private ConfigValues() {}

    public static void main(String[] args) throws IOException {
        for (String line : Files.readAllLines(Path.of(args[0]))) {
            String[] columns = line.split("\t");
            boolean isRow = !line.isEmpty() && !line.startsWith("#");
            System.out.println(isRow ? columns[0] + "\t" + columns[1] + "\t" + parse(columns[0], unquote(columns[1])) : line);
        }
    }

    private static String parse(String name, String input) {
        ConfigDef.ConfigKey key = LogConfig.configKeys().getOrDefault(name, AbstractKafkaConfig.CONFIG_DEF.configKeys().get(name));
        try {
            Object value = ConfigDef.parseType(name, input, key == null ? ConfigDef.Type.valueOf(name) : key.type);
            if (key != null && key.validator != null) {
                key.validator.ensureValid(name, value);
            }
            return format(value);
        } catch (ConfigException e) {
            return "error";
        }
    }

    private static String format(Object value) {
        if (value instanceof List<?> list) {
            return list.stream().map(ConfigValues::format).collect(Collectors.joining(" ", "[", "]"));
        }
        if (value instanceof Password password) {
            return quote(password.value());
        }
        if (value instanceof Class<?> type) {
            return quote(type.getName());
        }
        return value instanceof String text ? quote(text) : value.toString();
    }

    private static String quote(String text) {
        return text.chars().mapToObj(c -> c < ' ' || c > '~' ? String.format("\\u%04x", c) : Character.toString(c))
            .collect(Collectors.joining("", "\"", "\""));
    }

    private static String unquote(String quoted) throws IOException {
        Properties properties = new Properties(); // decodes the escapes
        properties.load(new StringReader("text=" + quoted));
        String text = properties.getProperty("text");
        return text.substring(1, text.length() - 1);
    }
}
